import type { Writable } from 'node:stream';

/** Prints what happens as JSON, one event a line, for the system tests that read it. */
export function eventWriter(stdout: Writable): (name: string, details?: object) => void {
  return (name, details = {}) => {
    stdout.write(`${JSON.stringify({ timestamp: Date.now(), name, ...details })}\n`);
  };
}
