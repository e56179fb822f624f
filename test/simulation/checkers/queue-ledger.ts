import { acknowledgeType } from '#engine/protocol/share-calls.ts';
import { InvariantViolated } from './checker.ts';

export const deliveryLimit = 4;
export const lockMs = 1_000;
/** A node's clock runs at most twice as fast as it should. */
const surelyLockedMs = lockMs / 2;

/** One delivery of a record to a member. */
export interface Lock {
  readonly partition: number;
  readonly offset: number;
  readonly count: number;
  readonly memberId: string;
  readonly sentMs: number;
  /** Identifies the leadership that granted the lock. Null if the leader was stale or changed during the fetch. */
  readonly term: string | null;
  /** Whether the member has neither acknowledged the record nor closed its session. */
  isHeld: boolean;
  /** Another member acquired the record meanwhile, which is a violation if the holder's session was still alive. */
  rival?: { readonly memberId: string; readonly atMs: number };
}

interface RecordState {
  lock?: Lock;
  /** When a final acknowledgement of the record was confirmed. */
  finishedMs: number;
  /** The deliveries whose release was confirmed. */
  readonly released: { readonly count: number; readonly atMs: number }[];
  /** Whether a member has sent an accept for the record, or it was written to the dead-letter topic. */
  isHandled: boolean;
}

/** Records and checks the deliveries and acknowledgements of a share group. */
export class QueueLedger {
  private readonly partitions: RecordState[][] = [];

  locked(lock: Lock, nowMs: number): void {
    const known = this.known(lock);
    const { count, sentMs, term, memberId } = lock;
    const name = `${nameOf(lock)} is delivered to ${memberId} with count ${count}`;
    if (count > deliveryLimit) throw new InvariantViolated('no delivery beyond the limit', name);
    // A stale leader that has not learned of its replacement still delivers from its in-memory state.
    if (term === null) return;
    if (known.finishedMs < sentMs) throw new InvariantViolated('a finished record stays finished', name);
    if (known.released.some((release) => release.atMs < sentMs && release.count >= count)) {
      throw new InvariantViolated('a failed delivery stays counted', name);
    }
    const before = known.lock;
    // A response that waited for the network or another shard can carry an earlier delivery whose lock has expired.
    if (before?.term === term && count < before.count && nowMs >= sentMs + surelyLockedMs) return;
    if (before?.isHeld && before.term === term && nowMs < before.sentMs + surelyLockedMs) {
      before.rival ??= { memberId, atMs: nowMs };
    }
    known.lock = lock;
  }

  /** The session in which the member got the lock has served a request that was sent at `sentMs`. */
  sessionLasted(lock: Lock, sentMs: number): void {
    if (lock.rival === undefined || lock.rival.atMs > sentMs) return;
    const detail = `${nameOf(lock)} is locked for ${lock.memberId} and ${lock.rival.memberId}`;
    throw new InvariantViolated('no record is locked twice', detail);
  }

  confirmed(lock: Lock, type: number, atMs: number): void {
    const known = this.known(lock);
    if (type === acknowledgeType.release) known.released.push({ count: lock.count, atMs });
    else known.finishedMs = Math.min(known.finishedMs, atMs);
  }

  handled(record: Pick<Lock, 'partition' | 'offset'>): void {
    this.known(record).isHandled = true;
  }

  /** Yields the records below `ends` that were neither accepted nor dead-lettered. */
  *missing(ends: readonly number[]): Generator<string> {
    for (const [partition, end] of ends.entries()) {
      for (let offset = 0; offset < end; offset++) {
        if (this.partitions[partition]?.[offset]?.isHandled !== true) yield nameOf({ partition, offset });
      }
    }
  }

  private known({ partition, offset }: Pick<Lock, 'partition' | 'offset'>): RecordState {
    const records = (this.partitions[partition] ??= []);
    return (records[offset] ??= { finishedMs: Number.POSITIVE_INFINITY, released: [], isHandled: false });
  }
}

function nameOf({ partition, offset }: Pick<Lock, 'partition' | 'offset'>): string {
  return `offset ${offset} of partition ${partition}`;
}
