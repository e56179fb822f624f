import type { Writable } from 'node:stream';

/** Prints one JSON event per line, for system tests to parse. */
export function eventWriter(stdout: Writable): (name: string, details?: object) => void {
  return (name, details = {}) => {
    stdout.write(`${JSON.stringify({ timestamp: Date.now(), name, ...details })}\n`);
  };
}
