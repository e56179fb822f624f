/** Line-oriented command output. */
import type { Writable } from 'node:stream';
import type { Streams } from './command.ts';

/** Writes a line followed by a newline. */
export type Say = (line: string) => void;

export interface Output {
  /** To standard output. */
  readonly say: Say;
  /** To standard error. */
  readonly warn: Say;
}

export function linesTo(stream: Writable): Say {
  return (line) => void stream.write(`${line}\n`);
}

export function outputTo({ stdout, stderr }: Pick<Streams, 'stdout' | 'stderr'>): Output {
  return { say: linesTo(stdout), warn: linesTo(stderr) };
}
