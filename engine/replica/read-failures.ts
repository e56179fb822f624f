import { DiskError } from '../base/disk.ts';
import { LogError } from '../log/log-error.ts';
import { isUnreadable } from '../log/scrub/segment-window.ts';
import { errorCode } from '../protocol/errors.ts';
import { resignDamaged } from './damaged-logs.ts';
import type { Partition } from './partition.ts';

/** Consumers retry a broken batch at once, so it is logged only this often. */
const unreadableIntervalMs = 10_000;
/** A replica that fetches the same records this often, and for this long, is rejecting them. */
const stuckFetches = 3;
const stuckMs = 500;
/** This many I/O errors suggest a bad sector. */
const suspiciousIoErrors = 3;
const suspicionIntervalMs = 1000;

interface LastFetch {
  offset: number;
  count: number;
  repeatedAtMs: number;
}

/** Handles read failures in one partition's log. */
export class ReadFailures {
  private readonly partition: Partition;
  private saysUnreadableAtMs = Number.NEGATIVE_INFINITY;
  private suspectsAtMs = Number.NEGATIVE_INFINITY;
  private ioErrorCount = 0;
  private hasMissingFile = false;
  private lastFetches: Map<number, LastFetch> | undefined;

  constructor(partition: Partition) {
    this.partition = partition;
  }

  /**
   * Returns the error code for a failure that is not the reader's fault. Only this read fails: the bytes may be intact
   * when they are read again. Corruption is verified and repaired. `offset` is that of the read, or -1.
   */
  codeOf(error: Error, offset: number): number {
    const isBroken = error instanceof LogError && error.reason === 'corrupt';
    if (error instanceof LogError && !isBroken) return errorCode.KAFKA_STORAGE_ERROR;
    const { host, name } = this.partition;
    const now = host.clock.monotonicMs();
    if (now >= this.saysUnreadableAtMs) {
      this.saysUnreadableAtMs = now + unreadableIntervalMs;
      host.logger.error(
        { err: error, partition: name, ...(offset >= 0 && { offset }) },
        'a partition could not be read',
      );
    }
    if (isBroken || (isUnreadable(error) && ++this.ioErrorCount >= suspiciousIoErrors)) this.suspect(offset);
    else if (error instanceof DiskError && error.code === 'ENOENT') this.onMissingFile();
    return isBroken && !this.partition.isDamaged ? errorCode.CORRUPT_MESSAGE : errorCode.KAFKA_STORAGE_ERROR;
  }

  /**
   * Tracks the offsets that a follower or mirror fetches. Fetch has no field for rejecting a batch, but every Millrace
   * release and Apache Kafka then fetch the same offset again.
   */
  fetched(replicaId: number, offset: number): void {
    this.lastFetches ??= new Map();
    const last = this.lastFetches.get(replicaId);
    if (last === undefined) this.lastFetches.set(replicaId, { offset, count: 1, repeatedAtMs: 0 });
    else if (last.offset !== offset) {
      last.offset = offset;
      last.count = 1;
    } else {
      const nowMs = this.partition.host.clock.monotonicMs();
      if (++last.count === 2) last.repeatedAtMs = nowMs;
      if (last.count >= stuckFetches && nowMs - last.repeatedAtMs >= stuckMs) this.suspect(offset);
    }
  }

  suspect(offset: number): void {
    const { partition } = this;
    const nowMs = partition.host.clock.monotonicMs();
    if (nowMs < this.suspectsAtMs || !partition.isOnline || partition.log.isKnownCorrupt(offset)) return;
    this.suspectsAtMs = nowMs + suspicionIntervalMs;
    partition.host.suspectLog?.(partition.identity, offset);
  }

  /** A leader that finds a file missing twice hands over to an in-sync replica. */
  private onMissingFile(): void {
    const { partition } = this;
    const { host, leadership, name } = partition;
    const isRepeated = this.hasMissingFile;
    this.hasMissingFile = true;
    if (!isRepeated || !partition.isOnline || leadership === null || !host.moves.areDirectoriesAssigned()) return;
    // The last in-sync replica keeps serving the records that it can read.
    if (leadership.isr.length < 2 || leadership.isChanging) return;
    host.logger.error({ partition: name }, "a leader's log is damaged; an in-sync replica will take over");
    resignDamaged(partition);
  }
}
