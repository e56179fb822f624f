import { readFileSync, writeFileSync } from 'node:fs';

/** Node prints the source line of an uncaught error, so lines must stay short. */
const lineLimit = 160;
/** The minifier always renames private methods, so they are disguised as public ones with this in place of the `#`. */
const privateMark = '$private$';

/**
 * Shortens the parameters, variables and private fields of a bundle. Functions and classes keep their names for stack traces and
 * profiles. This uses Vite's minifier, because esbuild can only restore names at run time, with one call per closure.
 * The bundle must still have its whitespace, or `async#name` would become one word.
 */
export async function shortenLocalNames(path: string, esbuild: typeof import('esbuild')): Promise<void> {
  const { minify } = await import('vite');
  const source = readFileSync(path, 'utf8');
  if (source.includes(privateMark)) throw new Error(`${path} contains ${privateMark}, which is reserved`);
  // Private fields that hold no function appear in no stack trace, so they may be renamed.
  const functions = new Set(source.match(/#[A-Za-z_$][\w$]*(?=\(| = (?:async )?\()/g));
  const marked = source.replaceAll(/#[A-Za-z_$][\w$]*/g, (name) =>
    functions.has(name) ? privateMark + name.slice(1) : name,
  );
  const { code, errors } = await minify(path, marked, {
    module: !path.endsWith('.cjs'),
    compress: false,
    mangle: { toplevel: true, keepNames: true },
  });
  if (errors.length > 0) throw new Error(`${path} cannot be minified: ${errors[0]!.message}`);
  // Vite's minifier emits a single line.
  const wrapped = await esbuild.transform(code.replaceAll(privateMark, '#'), {
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit,
    target: 'node24',
  });
  writeFileSync(path, wrapped.code);
}
