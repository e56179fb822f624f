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
export async function shortenLocalNames(path: string): Promise<void> {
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
  writeFileSync(path, escapeNonAscii(await wrapLines(path, code.replaceAll(privateMark, '#'))));
}

/** The minifier resolves escapes. One character beyond Latin-1 makes every thread keep the source at twice its size. */
function escapeNonAscii(code: string): string {
  return code.replaceAll(/[\x80-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/**
 * The minifier emits a single line. This breaks it before a syntax node that follows a comma, a semicolon or an opening
 * brace, where a line break cannot change the meaning. esbuild's line limit would lengthen every shadowed name again.
 */
async function wrapLines(path: string, code: string): Promise<string> {
  const { parse } = await import('vite');
  const { program, errors } = await parse(path, code, { sourceType: path.endsWith('.cjs') ? 'commonjs' : 'module' });
  if (errors.length > 0) throw new Error(`${path} is invalid once minified: ${errors[0]!.message}`);
  const isBreakable = new Uint8Array(code.length + 1);
  const pending: object[] = [program];
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    const { type, start, end } = node as { type?: string; start?: number; end?: number };
    // An escape would change the raw text that the tag receives.
    if (type === 'TaggedTemplateExpression' && /\P{ASCII}/u.test(code.slice(start, end)))
      throw new Error(`${path} has a tagged template with characters beyond ASCII: ${code.slice(start, end)}`);
    if (start !== undefined && type !== 'TemplateElement' && /[,;{]/.test(code.charAt(start - 1)))
      isBreakable[start] = 1;
    for (const child of Object.values(node)) if (typeof child === 'object' && child !== null) pending.push(child);
  }
  const lines: string[] = [];
  for (let start = 0; start < code.length; ) {
    const found = isBreakable.indexOf(1, start + lineLimit);
    const end = found < 0 ? code.length : found;
    lines.push(code.slice(start, end));
    start = end;
  }
  return `${lines.join('\n')}\n`;
}
