import { type TaggedFields, taggedData } from './own-fields.ts';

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

/** The most positions in one request. Each may cost the leader a read from its disk. */
export const positionsPerRequest = 2000;

/**
 * A tagged field of ListOffsets that only Millrace knows. A partition of the request has offsets in it, and its answer
 * has the time of the first record at or after each. Other brokers ignore it, and answer with the end alone.
 */
const tag = 0x4d52;

export function numbersField(numbers: readonly number[]): TaggedFields {
  const view = new DataView(new ArrayBuffer(8 * numbers.length));
  for (const [index, number] of numbers.entries()) view.setBigInt64(8 * index, BigInt(number));
  return [{ tag, data: new Uint8Array(view.buffer) }];
}

/** Empty if there is no such field, or if it has too many numbers. */
export function readNumbersField(fields: TaggedFields): number[] {
  const data = taggedData(fields, tag);
  if (data === undefined || data.length > 8 * positionsPerRequest) return [];
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  return Array.from({ length: data.length >> 3 }, (_, index) => Number(view.getBigInt64(8 * index)));
}
