import { acknowledgeType } from '../../../engine/protocol/share-calls.ts';
import { InvariantViolated } from './checker.ts';

export const deliveryLimit = 4;
export const lockMs = 1_000;
/** A node's clock runs at most twice as fast as it should. */
const surelyLockedMs = lockMs / 2;

/** One record in one response to one member. */
export interface Lock {
  readonly partition: number;
  readonly offset: number;
  readonly count: number;
  readonly memberId: string;
  readonly sentMs: number;
  /** Names the leadership that gave it; null if that was old or changed during the fetch. */
  readonly term: string | null;
  /** Its member has neither acknowledged it nor given up its session. */
  isHeld: boolean;
  /** Another member got the record meanwhile. That is wrong if the session of this one turns out to have lasted. */
  rival?: { readonly memberId: string; readonly atMs: number };
}

interface Known {
  lock?: Lock;
  /** When an acknowledgement that ends it was confirmed. */
  finishedMs: number;
  /** The deliveries whose release was confirmed. */
  readonly released: { readonly count: number; readonly atMs: number }[];
  /** A member has sent its acceptance, or its dead letter is written. */
  isHandled: boolean;
}

/** What the members of a share group were given and told, and what follows from that. */
export class QueueLedger {
  /** Whether brokers have several shards. */
  hasShards = false;
  private readonly partitions: Known[][] = [];

  locked(lock: Lock, nowMs: number): void {
    const known = this.known(lock);
    const { count, sentMs, term, memberId } = lock;
    const name = `${nameOf(lock)} is delivered to ${memberId} with count ${count}`;
    if (count > deliveryLimit) throw new InvariantViolated('no delivery beyond the limit', name);
    // A leader that does not know yet that it is deposed hands out what it has in memory.
    if (term === null) return;
    if (known.finishedMs < sentMs) throw new InvariantViolated('a finished record stays finished', name);
    if (known.released.some((release) => release.atMs < sentMs && release.count >= count)) {
      throw new InvariantViolated('a failed delivery stays counted', name);
    }
    const before = known.lock;
    // A response that has waited for another shard can bring an earlier delivery, whose lock has expired meanwhile.
    if (this.hasShards && before?.term === term && count < before.count && nowMs >= sentMs + surelyLockedMs) return;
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

  /** The records below these ends that no member has accepted and that have no dead letter. */
  *missing(ends: readonly number[]): Generator<string> {
    for (const [partition, end] of ends.entries()) {
      for (let offset = 0; offset < end; offset++) {
        if (this.partitions[partition]?.[offset]?.isHandled !== true) yield nameOf({ partition, offset });
      }
    }
  }

  private known({ partition, offset }: Pick<Lock, 'partition' | 'offset'>): Known {
    const records = (this.partitions[partition] ??= []);
    return (records[offset] ??= { finishedMs: Number.POSITIVE_INFINITY, released: [], isHandled: false });
  }
}

function nameOf({ partition, offset }: Pick<Lock, 'partition' | 'offset'>): string {
  return `offset ${offset} of partition ${partition}`;
}
