// A remote segment's ID encodes the cluster that created it, so that `millrace remote check` never mistakes another
// cluster's objects for orphans. The topic ID is not enough, because a restore preserves it.
import { restoreEpochStep } from '../base/restore.ts';
import { textHash } from '../base/text-hash.ts';

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
/** The mark takes 5 of the 22 characters, which leaves 92 random bits. */
const markAt = 16;
const markLength = 5;

/**
 * Embeds the mark in a random ID. A restore raises the partition's `leaderEpoch` by a step, so a restored partition
 * gets a different mark even if the cluster ID is the same.
 */
export function markedSegmentId<Id extends string>(randomId: Id, clusterId: string, leaderEpoch: number): Id {
  const head = randomId.slice(0, markAt);
  const hash = textHash(`${clusterId} ${Math.floor(leaderEpoch / restoreEpochStep)} ${head}`);
  const mark = Array.from({ length: markLength }, (_, at) => digits[(hash >>> (2 + 6 * at)) & 63]).join('');
  return `${head}${mark}${randomId.slice(markAt + markLength)}` as Id;
}

export function hasSegmentMark(segmentId: string, clusterId: string, leaderEpoch: number): boolean {
  return markedSegmentId(segmentId, clusterId, leaderEpoch) === segmentId;
}
