import type { LeaderRecords } from '#engine/replica/following/followed-log.ts';

/** Records as a follower finds them in a response: between other bytes, which it must not take for a batch. */
export function leaderRecords(records: Uint8Array): LeaderRecords {
  const other = Buffer.alloc(100, 1);
  const bytes = Buffer.concat([other, records, other]);
  return { bytes, recordsStart: 100, recordsEnd: 100 + records.length, highWatermark: 0, logStartOffset: 0 };
}
