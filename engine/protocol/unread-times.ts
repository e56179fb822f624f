/** An offset up to which a group has read a partition. */
export interface ReadPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** What the leader of a partition has after a position. */
export interface Unread {
  /** The high watermark. */
  readonly endOffset: number;
  /** The time of the first unread record, or one of `unreadTime`. */
  readonly timestampMs: number;
}

/** `none`: only markers of transactions follow, or nothing. */
export const unreadTime = { unknown: -1, none: -2 } as const;

/** The maximum number of positions in one request. Each may cost the leader a read from its disk. */
export const positionsPerRequest = 2000;
