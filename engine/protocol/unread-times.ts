/** An offset up to which a group has read a partition. */
export interface ReadPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** The leader's information about the records after a position. */
export interface UnreadInfo {
  /** The high watermark. */
  readonly endOffset: number;
  /** The time of the first unread record, or one of `unreadTime`. */
  readonly timestampMs: number;
}

/** `none` means that nothing but transaction markers follows. */
export const unreadTime = { unknown: -1, none: -2 } as const;

/** The maximum number of positions in one request. Each may cost the leader a read from its disk. */
export const positionsPerRequest = 2000;
