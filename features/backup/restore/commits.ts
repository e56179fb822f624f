/** Computes the groups' offsets at a point in time from the commits in the surrounding backups. Pure. */
import type { Commit, CommitTransaction, GroupOffset, GroupsPart } from '../format/manifest.ts';
import type { Evidence, PendingTransaction, TransactionOutcomes } from './transactions.ts';

/** An offset of null is a deletion. */
type Change = Omit<Commit, 'offset'> & { readonly offset: number | null };

/** The commits of one group in one partition, oldest first. */
interface Timeline {
  readonly group: string;
  readonly isShare: boolean;
  readonly topic: string;
  readonly partition: number;
  readonly changes: Change[];
  /** The last commit, or null if the offset was deleted. Earlier commits have no leader epoch or metadata. */
  current: GroupOffset | null;
}

export interface Position extends Pick<Timeline, 'group' | 'isShare' | 'topic' | 'partition'> {
  /** Null: the group had no offset. */
  readonly commit: Pick<GroupOffset, 'offset' | 'leaderEpoch' | 'metadata'> | null;
  /** False if the offset may have been overwritten or deleted by the restore time. */
  readonly isExact: boolean;
  /** The group commits transactionally, so an earlier offset duplicates its output. */
  readonly isTransactional: boolean;
}

function timelinesOf({ groups, deleted = [] }: GroupsPart): Map<string, Timeline> {
  const timelines = new Map<string, Timeline>();
  const timeline = (group: string, isShare: boolean, topic: string, partition: number): Timeline => {
    const key = `${isShare} ${partition} ${topic} ${group}`;
    if (!timelines.has(key)) timelines.set(key, { group, isShare, topic, partition, changes: [], current: null });
    return timelines.get(key)!;
  };
  for (const { group, topic, partition, history, deletedAtMs } of deleted) {
    const { changes } = timeline(group, false, topic, partition);
    for (const change of [...history, { timeMs: deletedAtMs, offset: null }]) changes.push(change);
  }
  for (const { name, type, offsets } of groups) {
    for (const current of offsets) {
      const found = timeline(name, type === 'share', current.topic, current.partition);
      for (const change of [...current.history, current]) found.changes.push(change);
      found.current = current;
    }
  }
  return timelines;
}

function pendingOf(timeMs: number, transaction: CommitTransaction): PendingTransaction {
  return { marker: { producerEpoch: transaction.markerEpoch, timeMs }, isCommit: true, lastData: transaction };
}

/** Transaction markers in `__consumer_offsets` count as evidence, like those in data partitions. */
export function* evidenceIn(part: GroupsPart, atMs: number): Generator<Evidence> {
  for (const { changes } of timelinesOf(part).values()) {
    const byProducer = new Map<string, Pick<Evidence, 'ended' | 'pending'>>();
    for (const { timeMs, transaction } of changes) {
      if (transaction === undefined) continue;
      const { ended = null, pending = null } = byProducer.get(transaction.producerId) ?? {};
      const own = pendingOf(timeMs, transaction);
      const known = timeMs <= atMs ? { ended: own.marker, pending } : { ended, pending: pending ?? own };
      byProducer.set(transaction.producerId, known);
    }
    for (const [id, known] of byProducer) yield { producerId: BigInt(id), ...known };
  }
}

/**
 * If `part` is from after `atMs`, `earlier` is from the last backup before it. `atMs` is Infinity for the latest state.
 */
export function positionsAt(
  part: GroupsPart,
  earlier: GroupsPart | null,
  atMs: number,
  outcomes: TransactionOutcomes,
): Position[] {
  const after = timelinesOf(part);
  const before = earlier === null ? new Map<string, Timeline>() : timelinesOf({ ...earlier, deleted: [] });
  const counts = ({ timeMs, transaction }: Change): boolean =>
    timeMs <= atMs ||
    (transaction !== undefined &&
      outcomes.wasCommitted(BigInt(transaction.producerId), pendingOf(timeMs, transaction)));
  return [...new Set([...after.keys(), ...before.keys()])].map((key) => {
    const { group, isShare, topic, partition } = after.get(key) ?? before.get(key)!;
    const { changes = [], current = null } = after.get(key) ?? {};
    const index = changes.findLastIndex(counts);
    const [then, next] = [changes[index], changes[index + 1]];
    const fallback = then === undefined ? (before.get(key)?.current ?? null) : null;
    const offset = then?.offset ?? null;
    const older = offset === null ? fallback : { offset, leaderEpoch: -1, metadata: '' };
    const isExact = fallback === null && (next === undefined || (!isShare && isComplete(part, then, next, atMs)));
    const isTransactional = [fallback, then, next].some((each) => each?.transaction !== undefined);
    return { group, isShare, topic, partition, commit: then === current ? current : older, isExact, isTransactional };
  });
}

/** Whether the history has every commit that was made after `then` and by `atMs`. */
function isComplete(part: GroupsPart, then: Change | undefined, next: Change, atMs: number): boolean {
  const { historyFromMs, historyStepMs: stepMs, incompleteUntilMs } = part;
  if (historyFromMs > atMs) return false;
  if (incompleteUntilMs !== undefined && (then?.timeMs ?? 0) <= incompleteUntilMs) return false;
  return stepMs === 0 || Math.floor(next.timeMs / stepMs) > Math.floor(atMs / stepMs);
}
