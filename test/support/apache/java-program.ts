/**
 * Compiles our Java programs once. Java can run a source file directly, but recompiles it every time, which takes
 * longer than most of these programs run.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';

const cache = resolve(import.meta.dirname, '../../../.cache/java-programs');
/** These halve the CPU time for one small file. */
const quickCompiler = ['-proc:none', '-J-XX:TieredStopAtLevel=1', '-J-XX:+UseSerialGC'];

/** Returns the `java` arguments that precede the program's own. The class path may be empty. */
export function javaProgram(source: string, classpath = ''): string[] {
  const name = basename(source, '.java');
  const stamp = createHash('sha256').update(classpath).update(readFileSync(source)).digest('hex').slice(0, 16);
  const classes = join(cache, `${name}-${stamp}`);
  if (!existsSync(classes)) compile(source, classpath, classes);
  // Our classes come last, because the class archive is only valid if its class path is a prefix of this one.
  return ['-cp', classpath === '' ? classes : `${classpath}:${classes}`, name];
}

function compile(source: string, classpath: string, classes: string): void {
  mkdirSync(dirname(classes), { recursive: true });
  const partial = mkdtempSync(`${classes}.`);
  try {
    const args = [...quickCompiler, ...(classpath === '' ? [] : ['-cp', classpath]), '-d', partial, source];
    const { status, stderr, error } = spawnSync('javac', args, { encoding: 'utf8' });
    if (error !== undefined) throw error;
    if (status !== 0) throw new Error(`javac could not compile ${source}: ${stderr}`);
    // Another process may have compiled the program concurrently.
    if (!existsSync(classes)) renameSync(partial, classes);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOTEMPTY' && code !== 'EEXIST') throw error;
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}
