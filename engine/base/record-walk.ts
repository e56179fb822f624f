/** One pass over the records of a batch, passed as an argument: native on Node, otherwise in TypeScript. */

/** The kinds of malformed record, by code. Code 0 means no error. */
export const recordFaults = [
  null,
  'record count',
  'record length',
  'timestamp delta',
  'offset delta',
  'key length',
  'value length',
  'bytes after the last record',
] as const;

export interface RecordWalk {
  /** The results of the last successful walk, valid until the next walk. */
  readonly walked: {
    /** Smallest and largest difference to the base timestamp. */
    minTimestampDelta: number;
    maxTimestampDelta: number;
    nullKeys: number;
  };

  /**
   * Returns null if `bytes` from `start` to `end` are exactly `count` well-formed records with offsets 0 … count - 1,
   * otherwise what is wrong.
   */
  walk(bytes: Uint8Array, start: number, end: number, count: number): string | null;
}
