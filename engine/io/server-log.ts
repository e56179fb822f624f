/** `server.log` in LOG_DIR, which has the same lines as the node's output. */
import { appendFileSync, existsSync, fstatSync, mkdirSync, renameSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Logger } from '../base/logger.ts';

const maxFileBytes = 100 * 1024 * 1024;
const keptFiles = 9;
const checkIntervalMs = 5000;

/** Null without LOG_DIR. */
export function serverLogPath(): string | null {
  return process.env.LOG_DIR ? resolve(process.env.LOG_DIR, 'server.log') : null;
}

/**
 * Returns a function that appends a line. It opens the file each time, so that every thread follows a rotation, also
 * one by another program. `failed` is called once for each series of failures.
 */
export function serverLogWriter(path: string, failed: (reason: string) => void): (line: string) => void {
  let state: 'new' | 'working' | 'failing' | 'isOutput' = 'new';
  return (line) => {
    if (state === 'isOutput') return;
    try {
      if (state !== 'working') mkdirSync(dirname(path), { recursive: true });
      if (state === 'new' && isOutput(path)) state = 'isOutput';
      else {
        appendFileSync(path, line);
        state = 'working';
      }
    } catch (error) {
      if (state === 'failing') return;
      state = 'failing';
      failed((error as Error).message);
    }
  };
}

/** A start script may redirect the output to this very file, which is then left to that script. */
function isOutput(path: string): boolean {
  const [file, output] = [statSync(path, { throwIfNoEntry: false }), fstatSync(1)];
  return file?.ino === output.ino && file.dev === output.dev;
}

/** Renames a full file to `.1`, that one to `.2`, and so on. Throws the errors of the file system. */
export function rotateIfFull(path: string, maxBytes = maxFileBytes): void {
  if (!existsSync(path) || statSync(path).size < maxBytes || isOutput(path)) return;
  for (let number = keptFiles; number > 0; number--) {
    const from = number === 1 ? path : `${path}.${number - 1}`;
    if (existsSync(from)) renameSync(from, `${path}.${number}`);
  }
  appendFileSync(path, '');
}

/** Only one thread of a node calls this. */
export function keepRotating(path: string, logger: Logger): void {
  let isFailing = false;
  setInterval(() => {
    try {
      rotateIfFull(path);
      isFailing = false;
    } catch (error) {
      if (!isFailing) logger.warn({ reason: (error as Error).message }, 'server.log cannot be rotated');
      isFailing = true;
    }
  }, checkIntervalMs).unref();
}
