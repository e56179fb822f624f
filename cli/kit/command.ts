import type { Readable, Writable } from 'node:stream';

/** Where a command reads and writes: the process's own streams, or those of a test. */
export interface Streams {
  readonly stdin: Readable;
  readonly stdout: Writable;
  readonly stderr: Writable;
}

/** Runs a command to its end and returns its exit status. Throws CommandError for what the user must know. */
export type Command = (parameters: readonly string[], streams: Streams) => Promise<number>;
