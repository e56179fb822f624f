/**
 * The entry point of the single executable. Threads and native code must be loaded from files, so it unpacks its
 * installation into the user's cache, and then acts as that installation's Node.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, realpathSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { runMain } from 'node:module';
import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { getAssetKeys, getRawAsset } from 'node:sea';
import { commandOf } from '#bin/command-words.js';

/** The version and a digest of the files; single-file.ts fills in both constants. */
declare const BUILD_NAME: string;
declare const KAFKA_COMMANDS: readonly string[];

const given = process.argv.slice(2);
// Millrace starts its other processes as `node SCRIPT`, with a script that is unpacked already.
const isScript = given[0]?.includes(`/${BUILD_NAME}/`) && given[0].endsWith('.js');
const [script, ...words] = isScript ? given : commandLine(ensureUnpacked());
// `millrace stop` and `millrace doctor` recognize a node by its command line in the process list.
if (script.endsWith('/bin/millrace.js') && commandOf(words) === null && process.argv0 !== 'node') {
  process.execve!(process.execPath, ['node', script, ...words], process.env);
}
process.argv.splice(1, process.argv.length, script, ...words);
runMain(script);

/** An Apache Kafka command is selected by the first argument, or by the name of a link to this executable. */
function commandLine(folder: string): string[] {
  const commandIn = (word = '') => KAFKA_COMMANDS.find((name) => word === name || word === `${name}.sh`);
  const linked = commandIn(basename(process.argv0));
  const name = linked ?? commandIn(given[0]);
  const rest = linked === undefined ? given.slice(1) : given;
  const [millrace, command] = [join(folder, 'bin/millrace.js'), join(folder, 'bin/command.js')];
  if (name === undefined) return [millrace, ...given];
  if (name !== 'kafka-server-start') return [command, name, ...rest];
  if (rest.includes('--version')) return [command, 'kafka-topics', '--version'];
  // Without a properties file, the daemon command prints the usage for both forms.
  if (rest.length === 0 || rest[0] === '-daemon') return [command, 'kafka-server-daemon', ...rest.slice(1)];
  return [millrace, 'start', ...rest];
}

/** Returns the installation's folder, after restoring any missing or corrupt files. */
function ensureUnpacked(): string {
  try {
    const { MILLRACE_UNPACK_DIR, XDG_CACHE_HOME } = process.env;
    const parent = resolve(MILLRACE_UNPACK_DIR || join(XDG_CACHE_HOME || join(homedir(), '.cache'), 'millrace'));
    const folder = privateFolder(join(privateFolder(parent), BUILD_NAME));
    for (const path of getAssetKeys()) writeIfChanged(join(folder, path), Buffer.from(getRawAsset(path)));
    return folder;
  } catch (error) {
    process.stderr.write(
      `millrace: cannot unpack itself: ${(error as Error).message}. Set MILLRACE_UNPACK_DIR to a folder of this user\n`,
    );
    return process.exit(1);
  }
}

/** Code is run from this folder, so no other user may be able to change it. */
function privateFolder(path: string): string {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  const { uid, mode } = statSync(path);
  if (uid !== process.geteuid!() && uid !== 0) throw new Error(`${path} belongs to another user`);
  if (mode & 0o022) throw new Error(`other users can write to ${path}`);
  return realpathSync(path);
}

/** Several processes may do this at once. */
function writeIfChanged(path: string, content: Buffer): void {
  if (existsSync(path) && readFileSync(path).equals(content)) return;
  mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  const partial = `${path}.${randomUUID()}`;
  writeFileSync(partial, content, { mode: 0o644 });
  renameSync(partial, path);
}
