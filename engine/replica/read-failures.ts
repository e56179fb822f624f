import { DiskError } from '../base/disk.ts';
import { LogError } from '../log/log-error.ts';
import { errorCode } from '../protocol/errors.ts';
import type { Partition } from './partition.ts';

/** Consumers retry a broken batch at once, so it is logged only this often. */
const unreadableIntervalMs = 10_000;

/** Failures of reads of one partition's log. */
export class ReadFailures {
  private readonly partition: Partition;
  private saysUnreadableAtMs = Number.NEGATIVE_INFINITY;
  private hasSeenDamage = false;

  constructor(partition: Partition) {
    this.partition = partition;
  }

  /**
   * Returns the error code for a failure that is not the reader's fault. Only this read fails: the bytes may be intact
   * when they are read again. A leader that finds corruption twice yields leadership to an in-sync replica.
   */
  codeOf(error: Error): number {
    const isBroken = error instanceof LogError && error.reason === 'corrupt';
    if (error instanceof LogError && !isBroken) return errorCode.KAFKA_STORAGE_ERROR;
    const { host, name } = this.partition;
    const now = host.clock.monotonicMs();
    if (now >= this.saysUnreadableAtMs) {
      this.saysUnreadableAtMs = now + unreadableIntervalMs;
      host.logger.error({ err: error, partition: name }, 'a partition could not be read');
    }
    if (isBroken || (error instanceof DiskError && error.code === 'ENOENT')) this.damageSeen();
    return isBroken && !this.partition.isDamaged ? errorCode.CORRUPT_MESSAGE : errorCode.KAFKA_STORAGE_ERROR;
  }

  private damageSeen(): void {
    const { partition } = this;
    const { host, leadership, name } = partition;
    const isRepeated = this.hasSeenDamage;
    this.hasSeenDamage = true;
    if (!isRepeated || !partition.isOnline || leadership === null || !host.moves.areDirectoriesAssigned()) return;
    // The last in-sync replica keeps serving the records that it can read.
    if (leadership.isr.length < 2 || leadership.isChanging) return;
    host.logger.error({ partition: name }, 'the log of a leader is damaged; a replica that is in sync takes over');
    host.replication.countLoss('damagedLogs');
    partition.markDamaged();
    partition.goOffline(errorCode.KAFKA_STORAGE_ERROR);
    partition.reportLost();
  }
}
