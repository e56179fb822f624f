/** Starts a node in the background, so that it keeps running when the terminal is closed. */
import { spawn } from 'node:child_process';
import { closeSync, fstatSync, mkdirSync, openSync, readSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { PropertiesError, parseOverride } from '#engine/metadata/config/properties.ts';
import { CommandError } from '#features/common/command-error.ts';
import { installation, workFolder } from '#features/common/installation.ts';
import { readBrokerConfig } from '#features/common/properties-file.ts';
import { UsageError } from '../usage-error.ts';

const usage = 'USAGE: kafka-server-start.sh [-daemon] server.properties [--override property=value]*';
/**
 * A node that fails to start logs the reason and exits. It counts as started if it still runs this long after its first
 * output.
 */
const watchMs = 1000;
/** A node may log nothing for a long time while it waits for other nodes. */
const silentMs = 5000;
const lookAgainMs = 50;
/** How much of the log's tail is searched for the reason. */
const lastBytes = 64 * 1024;

/** Takes the arguments of `kafka-server-start.sh`, and returns the file of the node's output. Throws CommandError. */
export async function startDaemon([file, ...rest]: readonly string[]): Promise<string> {
  if (file === undefined || file.startsWith('-'))
    throw new UsageError(usage, 'the first argument must be a properties file');
  const { nodeId } = readBrokerConfig(file, overridesOf(rest));
  const logDirectory = resolve(process.env.LOG_DIR || join(workFolder(), 'logs'));
  mkdirSync(logDirectory, { recursive: true });
  const log = join(logDirectory, 'kafkaServer.out');
  const output = openSync(log, 'a');
  const sizeBefore = fstatSync(output).size;
  const child = spawn(process.execPath, [join(installation, 'bin/millrace.js'), resolve(file), ...rest], {
    detached: true,
    env: { ...process.env, LOG_DIR: logDirectory },
    stdio: ['ignore', output, output],
  });
  closeSync(output);
  const ended = new Promise<number>((done, failed) => {
    child.once('error', failed);
    child.once('exit', (code) => done(code ?? 1));
  });
  const code = await Promise.race([ended, waitUntilStarted(log, sizeBefore)]);
  if (code !== null) {
    throw new CommandError(`${reasonIn(log, sizeBefore)}\nThe node exited with status ${code}; see ${log}`);
  }
  writeFileSync(join(logDirectory, `kafkaServer-${nodeId}.pid`), `${child.pid}\n`);
  child.unref();
  return log;
}

/** Resolves once the node counts as started. Does not keep the process alive. */
async function waitUntilStarted(log: string, sizeBefore: number): Promise<null> {
  const endMs = performance.now() + silentMs;
  while (statSync(log).size === sizeBefore && performance.now() < endMs)
    await sleep(lookAgainMs, undefined, { ref: false });
  await sleep(watchMs, undefined, { ref: false });
  return null;
}

/** A refusal may have several lines; otherwise the last line gives the reason. The log may be larger than memory. */
function reasonIn(path: string, sizeBefore: number): string {
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    const bytes = Buffer.alloc(Math.min(size > sizeBefore ? size - sizeBefore : size, lastBytes));
    const read = readSync(file, bytes, 0, bytes.length, size - bytes.length);
    const lines = bytes.toString('utf8', 0, read).trimEnd().split('\n');
    return lines.slice(lines.findLastIndex((line) => line.startsWith('millrace: '))).join('\n');
  } finally {
    closeSync(file);
  }
}

function overridesOf(words: readonly string[]): [string, string][] {
  const overrides: [string, string][] = [];
  for (let index = 0; index < words.length; index += 2) {
    const pair = words[index + 1];
    if (words[index] !== '--override' || pair === undefined) throw new UsageError(usage, `unexpected ${words[index]}`);
    overrides.push(readOverride(pair));
  }
  return overrides;
}

function readOverride(pair: string): [string, string] {
  try {
    return parseOverride(pair);
  } catch (error) {
    if (error instanceof PropertiesError) throw new UsageError(usage, error.message);
    throw error;
  }
}
