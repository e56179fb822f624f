/** Line-oriented command output. */
import type { Writable } from 'node:stream';
import type { Streams } from './streams.ts';

/** Writes a line followed by a newline. */
export type PrintLine = (line: string) => void;

export interface Output {
  /** To standard output. */
  readonly say: PrintLine;
  /** To standard error. */
  readonly warn: PrintLine;
}

export function linePrinter(stream: Writable): PrintLine {
  return (line) => void stream.write(`${line}\n`);
}

export function outputTo({ stdout, stderr }: Pick<Streams, 'stdout' | 'stderr'>): Output {
  return { say: linePrinter(stdout), warn: linePrinter(stderr) };
}
