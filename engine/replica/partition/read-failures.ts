import { LogError, TransactionIndexError } from '../../log/common/log-error.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { LocalReplica, ReadableReplica } from '../common/local-replica.ts';

/** Consumers retry a broken batch at once, so it is logged only this often. */
const unreadableIntervalMs = 10_000;
/** A reader that fetches the same records this often, and for this long, may be rejecting them. */
const stuckFetches = 3;
const stuckMs = 500;
const suspicionIntervalMs = 1000;

/** How often one offset has been fetched in a row. */
class RepeatedFetch {
  offset = -1;
  count = 0;
  /** The records are checked at the first fetch from this time on. */
  dueMs = 0;
  waitMs = 0;

  /** Counts a fetch, and returns whether a check is due. The clock is read only for a repetition. */
  add(offset: number, { host }: LocalReplica): boolean {
    if (offset !== this.offset) {
      this.offset = offset;
      this.count = 1;
      return false;
    }
    const nowMs = host.clock.monotonicMs();
    if (++this.count === 2) {
      this.waitMs = stuckMs;
      this.dueMs = nowMs + stuckMs;
    }
    return this.count >= stuckFetches && nowMs >= this.dueMs;
  }
}

/** The offsets that the followers and mirrors of one partition keep fetching, by replica ID. */
export type RepeatedFetches = Map<number, RepeatedFetch>;

/** Handles read failures in one partition's log. */
export class ReadFailures {
  /** Undefined until records are fetched. A partition that is opened again continues with them (`SleepManager`). */
  repeated: RepeatedFetches | undefined = undefined;
  private readonly partition: ReadableReplica & { readonly isDamaged: boolean };
  private saysUnreadableAtMs = Number.NEGATIVE_INFINITY;
  private suspectsAtMs = Number.NEGATIVE_INFINITY;

  constructor(partition: ReadableReplica & { readonly isDamaged: boolean }) {
    this.partition = partition;
  }

  /**
   * Returns the error code for a failure that is not the reader's fault. Only this read fails: the bytes may be intact
   * when they are read again. The segment is verified and repaired. `offset` is that of the read, or -1.
   */
  codeOf(error: Error, offset: number): number {
    const isBroken = error instanceof LogError && error.reason === 'corrupt';
    if (error instanceof LogError && !isBroken) return errorCode.KAFKA_STORAGE_ERROR;
    const { host, name } = this.partition;
    const now = host.clock.monotonicMs();
    // The repair reports what becomes of missing first segments.
    const isAtStart = this.partition.hasLog && this.partition.log.lookup.precedesStoredRecords(offset);
    if (now >= this.saysUnreadableAtMs && !isAtStart) {
      this.saysUnreadableAtMs = now + unreadableIntervalMs;
      host.logger.error(
        { err: error, partition: name, ...(offset >= 0 && { offset }) },
        'a partition could not be read',
      );
    }
    this.failed(error, offset);
    // Consumers give up at CORRUPT_MESSAGE.
    const isTemporary = this.partition.isDamaged || error instanceof TransactionIndexError;
    return isBroken && !isTemporary ? errorCode.CORRUPT_MESSAGE : errorCode.KAFKA_STORAGE_ERROR;
  }

  /** Starts the repair after a failed read that the caller logs itself. */
  failed(error: Error, offset = -1): void {
    if (error instanceof TransactionIndexError) this.suspect(error.suspectOffset);
    else if (!(error instanceof LogError) || error.reason === 'corrupt') this.suspect(offset);
  }

  /**
   * Tracks the offsets that a follower or mirror fetches. Fetch has no field for rejecting a batch, but every Millrace
   * release and Apache Kafka then fetch the same offset again. The intervals between verifications grow.
   */
  fetched(replicaId: number, offset: number): void {
    const byReplica = (this.repeated ??= new Map<number, RepeatedFetch>());
    let last = byReplica.get(replicaId);
    if (last === undefined) byReplica.set(replicaId, (last = new RepeatedFetch()));
    if (!last.add(offset, this.partition) || !this.suspect(offset)) return;
    last.waitMs *= 4;
    last.dueMs = this.partition.host.clock.monotonicMs() + last.waitMs;
  }

  /** A follower has copied a gap. Unless compaction or a mirror explains it, the other replicas are asked about it. */
  copiedGap(offset: number): void {
    const { host, identity, logConfig, mirror } = this.partition;
    if (!logConfig.cleanupCompact && mirror === undefined) host.suspectLog(identity, offset);
  }

  /** Returns false if the last suspicion was too recent. */
  suspect(offset: number): boolean {
    const { partition } = this;
    const nowMs = partition.host.clock.monotonicMs();
    if (nowMs < this.suspectsAtMs) return false;
    if (!partition.isOnline || partition.log.lookup.isKnownCorrupt(offset)) return true;
    this.suspectsAtMs = nowMs + suspicionIntervalMs;
    partition.host.suspectLog(partition.identity, offset);
    return true;
  }
}
