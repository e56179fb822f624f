import type { PartitionRow } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { countdown } from '../../base/countdown.ts';
import type { Logger } from '../../base/logger.ts';
import { maintenanceLimits, openPartitionBudget } from '../../base/partition-limits.ts';
import { repeat } from '../../base/repeat.ts';
import type { Slices } from '../../base/slices.ts';
import { mayNeedRetention } from '../../protocol/log-summary.ts';
import { visitLogs } from '../../replica/manager/log-visits.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import { usedByReplicasMs } from '../../replica/partition/partition-usage.ts';
import type { ShardConfig } from '../shard-config.ts';
import { FutureTimestamps } from './future-timestamps.ts';

/** Retention runs at least this often while a log directory is full. */
const fullDiskRetentionMs = 10_000;
/** The time between two searches for files that have vanished from open logs. */
const fileCheckMs = 60_000;

/**
 * Periodic work on a shard's partitions: flushes, retention, producer expiration, closing idle logs, and recovery after
 * an unclean shutdown.
 */
export class PartitionMaintenance {
  /** The delayed records and dead letters in the partitions that this shard leads, as of the last check. */
  gauges = { delayedRecords: 0, retryDeadLetters: 0 };
  private readonly replicas: ShardReplicas;
  private readonly config: ShardConfig;
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly shards: number;
  private readonly slices: Slices;
  private readonly memoryBytes: number;
  private nextRetentionMs: number;
  private nextExpiryMs: number;
  private nextFlushCheckMs = 0;
  private flushCheckCount = 0;
  private nextIdleCheckMs: number;
  private readonly future = new FutureTimestamps();
  /** Retention is visiting the closed logs. The next round waits until it has finished. */
  private isWalking = false;
  /** The configuration changed: the times planned for the next checks no longer hold. */
  private isPlanStale = false;
  /** A check of all open partitions is in progress. */
  private isChecking = false;
  private nextFileCheckMs: number;
  private hasWarnedOfTier = false;
  /** Includes every open partition that has timed work. */
  private readonly timed = new Set<Partition>();
  private readonly offline = new Set<number>();
  /** Directories that still have unrecovered logs after an unclean shutdown. */
  private readonly unrecovered = new Set<number>();

  constructor(
    replicas: ShardReplicas,
    config: ShardConfig,
    clock: Clock,
    logger: Logger,
    shards: number,
    slices: Slices,
    memoryBytes: number,
  ) {
    this.memoryBytes = memoryBytes;
    this.slices = slices;
    this.replicas = replicas;
    this.config = config;
    this.clock = clock;
    this.logger = logger;
    this.shards = shards;
    const now = clock.monotonicMs();
    this.updateIdleClock(now);
    replicas.directories.forEach(({ isClean }, index) => {
      if (!isClean) this.unrecovered.add(index);
    });
    const firstMs = config.number('log.initial.task.delay.ms');
    this.nextRetentionMs = now + Math.min(firstMs, config.number('log.retention.check.interval.ms'));
    this.nextExpiryMs = now + config.number('producer.id.expiration.check.interval.ms');
    this.nextIdleCheckMs = now + this.idleCheckMs;
    this.nextFileCheckMs = now + fileCheckMs;
  }

  /** The idle timeout is shorter while very many partitions are open. */
  private updateIdleClock(now: number): void {
    const { replicas } = this;
    const idleMs = this.config.number('millrace.partition.idle.ms');
    const budget = openPartitionBudget(this.memoryBytes, replicas.metadata.placement.shardsInUse);
    const isCrowded = replicas.table.liveCount > budget;
    replicas.table.nowMs = now;
    replicas.table.idleMs = isCrowded ? Math.min(idleMs, maintenanceLimits.crowdedIdleMs) : idleMs;
  }

  private get idleCheckMs(): number {
    return Math.min(maintenanceLimits.idleCheckMs, this.replicas.table.idleMs);
  }

  /** Directories that still hold logs in need of recovery. */
  get unrecoveredDirectories(): ReadonlySet<number> {
    return this.unrecovered;
  }

  get isRetentionPending(): boolean {
    return this.isWalking || this.nextRetentionMs === 0;
  }

  checkRetentionSoon(): void {
    this.nextRetentionMs = 0;
  }

  checkEveryTick(partition: Partition): void {
    this.timed.add(partition);
  }

  configChanged(): void {
    this.isPlanStale = true;
  }

  /**
   * Recovers the logs of uncleanly closed directories in the background, giving requests priority. Runs in `Slices`.
   */
  *recover(): Generator<void> {
    const rows = yield* this.ownRows((row) => this.replicas.table.needsRecovery(row));
    const { directories } = this.replicas;
    const atOnce = Math.max(1, Math.ceil(this.config.number('num.recovery.threads.per.data.dir') / this.shards));
    const counts = directories.map(() => 0);
    const { runtime } = this.replicas.metadata;
    const startedMs = this.clock.monotonicMs();
    visitLogs(
      this.replicas,
      this.slices,
      rows,
      atOnce,
      (partition, next) => {
        const index = runtime.logDirectory(partition.identity.row);
        if (index >= 0) counts[index]! += 1;
        this.keepForRetries(partition);
        next();
      },
      (index) => {
        const { disk, isClean } = directories[index]!;
        if (isClean) return;
        this.unrecovered.delete(index);
        const ms = Math.round(this.clock.monotonicMs() - startedMs);
        if (counts[index]! > 0) this.logger.info({ directory: disk.root, logs: counts[index], ms }, 'logs recovered');
      },
      this.replicas.recoverFirst,
    );
  }

  /**
   * Keeps a log with producers open for a while. After a disconnect, a producer retries up to five unacknowledged
   * batches. A snapshot holds only its last one, so closing the log would cost each such producer a search of
   * the segments. Recovery visits every log, used or not, so only the minimum budget of open partitions applies.
   */
  private keepForRetries(partition: Partition): void {
    const isCrowded = this.replicas.table.liveCount > maintenanceLimits.minOpenPartitions;
    if (!isCrowded && partition.log.producers.size > 0) partition.usage.keptSinceMs = this.replicas.table.nowMs;
  }

  tick(): void {
    const now = this.clock.monotonicMs();
    this.updateIdleClock(now);
    this.handleOfflineDirectories();
    if (this.replicas.directories.some(({ disk }) => disk.health?.isFull)) {
      this.nextRetentionMs = Math.min(this.nextRetentionMs, now + fullDiskRetentionMs);
    }
    if (now >= this.nextRetentionMs && !this.isWalking) {
      this.nextRetentionMs = now + this.config.number('log.retention.check.interval.ms');
      this.isWalking = true;
      this.slices.run(this.runRetention());
    }
    if (now >= this.nextFileCheckMs) this.checkFiles();
    if (this.isChecking) return;
    this.isChecking = true;
    this.slices.run(this.checkOpen(now), () => {
      this.isChecking = false;
    });
  }

  /** Flushes the open logs. The others were flushed when they were closed. */
  flushAll(done: () => void): void {
    const rows = Array.from(this.replicas.table.live(), ({ identity }) => identity.row);
    const flush = (partition: Partition, next: () => void): void => this.flush(partition, next);
    const oneDone = countdown(this.replicas.directories.length, done);
    visitLogs(this.replicas, this.slices, rows, maintenanceLimits.visitsAtOnce, flush, oneDone);
  }

  /** Looks for vanished files in one open log after the other. A closed log is checked when it is opened. */
  private checkFiles(): void {
    this.nextFileCheckMs = Number.POSITIVE_INFINITY;
    const partitions = [...this.replicas.table.live()];
    const walk = this.slices.walk();
    repeat((again) => {
      const partition = partitions.pop();
      if (partition === undefined) this.nextFileCheckMs = this.clock.monotonicMs() + fileCheckMs;
      else if (!this.isLive(partition) || !partition.isOnline) walk(again);
      else partition.log.evidence.checkFiles(() => walk(again));
    });
  }

  private *checkOpen(now: number): Generator<void> {
    if (now >= this.nextFlushCheckMs) {
      this.nextFlushCheckMs = now + Math.min(this.config.number('log.flush.scheduler.interval.ms'), 1000);
      const wallMs = this.clock.wallMs();
      const gauges = { delayedRecords: 0, retryDeadLetters: 0 };
      const period = Math.min(
        Math.max(1, Math.ceil(this.replicas.table.liveCount / maintenanceLimits.routineChecksPerTick)),
        maintenanceLimits.routineTicks,
      );
      const checksAll = this.flushCheckCount++ % period === 0;
      // A closed partition is skipped meanwhile, so it need only be forgotten during the routine check.
      if (checksAll) yield* this.forgetUntimed();
      yield* this.each(
        (partition) => {
          this.flushIfDue(partition, wallMs);
          if (partition.delays === null || partition.role !== 'leader') return;
          gauges.delayedRecords += partition.delays.waitingCount;
          gauges.retryDeadLetters += partition.delays.deadCount;
        },
        checksAll ? this.replicas.table.live() : this.timed,
      );
      this.gauges = gauges;
    }
    if (now >= this.nextExpiryMs) {
      this.nextExpiryMs = now + this.config.number('producer.id.expiration.check.interval.ms');
      yield* this.each((partition) => partition.log.removeExpiredProducers(this.clock.wallMs()));
    }
    if (now >= this.nextIdleCheckMs) {
      this.nextIdleCheckMs = now + this.idleCheckMs;
      yield* this.closeIdle(now);
    }
  }

  private *each(
    action: (partition: Partition) => void,
    among: Iterable<Partition> = this.replicas.table.live(),
  ): Generator<void> {
    for (const partition of among) {
      if (this.isLive(partition) && partition.isOnline && partition.isOpen) action(partition);
      yield;
    }
  }

  private *forgetUntimed(): Generator<void> {
    for (const partition of this.timed) {
      if (!this.isLive(partition) || !partition.hasTimedWork) this.timed.delete(partition);
      yield;
    }
  }

  private isLive(partition: Partition): boolean {
    return this.replicas.table.peek(partition.identity.row) === partition;
  }

  private *ownRows(wanted: (row: PartitionRow) => boolean): Generator<void, PartitionRow[]> {
    const { partitions, runtime } = this.replicas.metadata;
    const rows: PartitionRow[] = [];
    const visit = (row: PartitionRow): void => {
      const isOwn = partitions.isLive(row) && runtime.logDirectory(row) >= 0 && this.replicas.table.owns(row);
      if (isOwn && wanted(row)) rows.push(row);
    };
    for (let first = 0; first < partitions.rowCount; first += maintenanceLimits.rowsPerStep) {
      runtime.forEachRowWithLog(visit, first, first + maintenanceLimits.rowsPerStep);
      yield;
    }
    return rows;
  }

  /** Requests that wait for a partition in a directory that went offline fail now. */
  private handleOfflineDirectories(): void {
    this.replicas.directories.forEach(({ disk }, index) => {
      if (disk.isOnline() || this.offline.has(index)) return;
      this.offline.add(index);
      this.slices.run(this.each((partition) => partition.offlineError()));
    });
  }

  private flushIfDue(partition: Partition, wallMs: number): void {
    partition.published.recoveryPoint();
    if (partition.log.isFlushDue(wallMs)) this.flush(partition);
  }

  private flush(partition: Partition, done?: () => void): void {
    partition.log.flush((error) => {
      if (error !== null) this.logger.error({ err: error, partition: partition.name }, 'a flush failed');
      else partition.published.recoveryPoint();
      done?.();
    }, true);
  }

  /** Logs that are not open are opened only when their oldest segment may be due. */
  private *runRetention(): Generator<void> {
    const { runtime } = this.replicas.metadata;
    const wallMs = this.clock.wallMs();
    const { isPlanStale } = this;
    this.isPlanStale = false;
    const rows = yield* this.ownRows((row) => {
      // A log that is not due yet stays closed and plans no new time, so its old one would hide it from later rounds.
      if (isPlanStale) runtime.setNextRetentionMs(row, 0);
      return this.replicas.table.isLive(row) || (runtime.nextRetentionMs(row) <= wallMs && this.mayBeDue(row, wallMs));
    });
    const oneDone = countdown(this.replicas.directories.length, () => {
      this.isWalking = false;
      this.future.report(this.logger, this.clock.monotonicMs());
    });
    visitLogs(
      this.replicas,
      this.slices,
      rows,
      maintenanceLimits.visitsAtOnce,
      (partition, next) => this.applyRetention(partition, next),
      oneDone,
    );
  }

  private mayBeDue(row: PartitionRow, wallMs: number): boolean {
    const { summaries, metadata, directories } = this.replicas.table;
    const summary = summaries.usable(row);
    // On a full disk, retention also deletes an active segment that lies below the log start offset.
    if (summary === null || directories[metadata.runtime.logDirectory(row)].disk.health?.isFull === true) return true;
    return mayNeedRetention(summary, this.config.topicSettings(metadata.partitions.topicRow(row)).log, wallMs);
  }

  private applyRetention(partition: Partition, next: () => void): void {
    const nowMs = this.clock.wallMs();
    if (partition.logConfig.isTiered) this.warnIfTieringIsOff(partition);
    partition.log.retention.apply(nowMs, (error, deleted) => {
      if (error !== null) {
        this.logger.warn({ err: error, partition: partition.name }, 'retention failed');
      } else {
        if (deleted > 0) {
          partition.host.segmentsDeleted?.(partition.name, deleted, partition.log.retention.lastDeletion);
          partition.logChanged('start');
        }
        this.future.note(partition.name, partition.log.retention.retainedTimestampMs - nowMs);
        partition.published.retention();
      }
      next();
    });
  }

  private warnIfTieringIsOff({ name }: Partition): void {
    if (this.hasWarnedOfTier || this.config.effective.values.boolean('remote.log.storage.system.enable')) return;
    this.hasWarnedOfTier = true;
    this.logger.warn(
      { partition: name },
      'a topic is tiered, but this broker lacks remote.log.storage.system.enable: it reads nothing from the tier, and deletes nothing from disk',
    );
  }

  /** Closes logs that were not used for a while. If there are too many, it continues once the first have closed. */
  private *closeIdle(now: number): Generator<void> {
    const before = now - this.replicas.table.idleMs;
    const unlistBefore = now + this.idleCheckMs - this.replicas.table.idleMs / 2;
    let [closes, lightCloses] = [0, 0];
    const closed = countdown(1, () => this.clock.schedule(0, () => this.slices.run(this.closeIdle(now))));
    for (const partition of this.replicas.table.live()) {
      yield;
      // Offsets that are read in place do not count as use, so a client that only lists them must reach the owner in time.
      if (partition.usage.lastUsedMs < unlistBefore) partition.published.unlist();
      const isUsed = Math.max(partition.usage.lastUsedMs, partition.usage.keptSinceMs) > before;
      if (isUsed || !partition.isIdle || !partition.isOnline) continue;
      const isLight = partition.usage.lastUsedMs === usedByReplicasMs && !partition.sleepState.wasNeeded;
      closed.add();
      if (!this.replicas.dropIdle(partition, closed)) {
        closed();
        continue;
      }
      if (isLight) lightCloses += 1;
      else closes += 1;
      if (closes >= maintenanceLimits.closesPerCheck || lightCloses >= maintenanceLimits.lightClosesPerCheck) {
        this.nextIdleCheckMs = this.clock.monotonicMs() + this.idleCheckMs;
        closed();
        return;
      }
    }
  }
}
