// The id of a tiered segment tells which cluster made it, so that `millrace remote check` never takes the objects of
// another cluster for orphans. The topic's id cannot tell: a restore keeps it.
import { restoreEpochStep } from './restore.ts';
import { textHash } from './text-hash.ts';

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
/** Five characters of the 22 are the mark; 92 bits stay as they were. */
const markAt = 16;
const markLength = 5;

/**
 * A random id with the mark. `leaderEpoch` is the partition's: a restore raises it by a step, so a restored partition
 * has another mark also in a cluster of the same id.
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
