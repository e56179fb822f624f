import type { Streams } from '#features/common/streams.ts';

/** Runs a command and returns its exit status. Throws CommandError for user-facing errors. */
export type Command = (parameters: readonly string[], streams: Streams) => Promise<number>;
