import type { PartitionRow } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { countdown } from '../../base/countdown.ts';
import type { Logger } from '../../base/logger.ts';
import { cleanerLimits } from '../../base/partition-limits.ts';
import type { Random } from '../../base/random.ts';
import type { Slices } from '../../base/slices.ts';
import type { CleaningJobs, CleaningReport, CleaningSettings } from '../../log/compaction/cleaning-request.ts';
import type { CleaningPlan } from '../../log/compaction/plan-cleaning.ts';
import type { CleanerGauge } from '../../metrics/cell-layout.ts';
import { mayNeedCleaning } from '../../protocol/log-summary.ts';
import { heedingHolds } from '../../replica/leading/purge-holds.ts';
import { visitLogs } from '../../replica/manager/log-visits.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import type { ShardConfig } from '../shard-config.ts';
import type { CleanerSlots } from './cleaner-slots.ts';

export interface LogCleanerOptions {
  readonly replicas: ShardReplicas;
  readonly config: ShardConfig;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly jobs: CleaningJobs;
  readonly slots: CleanerSlots;
  readonly slices: Slices;
}

/** The result of checking a log that is not dirty enough. */
interface CheckResult {
  readonly topicGeneration: number;
  /** Records above the high watermark are not cleaned. */
  readonly highWatermark: number;
  /** Retention, a repair or a move can roll or delete segments without a new record. */
  readonly segmentCount: number;
  readonly sizeBytes: number;
  readonly dirtyRatio: number;
  /** The wall-clock time at which the log may become due without new records. */
  readonly nextCheckMs: number;
}

interface Candidate {
  readonly row: PartitionRow;
  readonly topicGeneration: number;
  readonly dirtyRatio: number;
  /** When its last failed cleaning began; 0 if none failed. */
  readonly triedMs: number;
}

/**
 * Cleans a shard's compacted logs: the dirtiest first, and those whose cleaning failed last. The background pool does
 * the work, up to the node-wide limit of `log.cleaner.threads`. When no log is due, it backs off for
 * `log.cleaner.backoff.ms`.
 */
export class LogCleaner {
  private readonly options: LogCleanerOptions;
  private isChecking = false;
  private nextCheckMs = 0;
  /** Monotonic. */
  private checkedMs: number;
  /** The dirty ratio of the dirtiest log, as of the last check. */
  private dirtiestRatio = 0;
  private checkResults = new Map<PartitionRow, CheckResult>();
  /** Due logs that are waiting for a cleaner thread, in reverse order of priority. */
  private due: Candidate[] = [];
  private isBeginning = false;
  /** When this shard's current run of cleanings began. During a pause, it is the time at which the pause ends. */
  private streakFromMs = 0;
  private isClosed = false;
  private readonly cleaning = new Set<PartitionRow>();
  /** Logs that can't be cleaned while this process lives, with the generation of their topic. */
  private readonly uncleanable = new Map<PartitionRow, number>();
  /** Logs whose last cleaning did not succeed, with the time it began. Other logs take priority over them. */
  private readonly tried = new Map<PartitionRow, number>();

  constructor(options: LogCleanerOptions) {
    this.options = options;
    this.checkedMs = options.clock.monotonicMs();
  }

  /** Rechecks all logs after a config change. */
  configChanged(): void {
    this.checkResults = new Map();
    this.due = [];
  }

  close(): void {
    this.isClosed = true;
  }

  repaired(row: PartitionRow): void {
    this.uncleanable.delete(row);
  }

  checkSoon(): void {
    this.nextCheckMs = 0;
  }

  get isBusy(): boolean {
    return this.isChecking || this.cleaning.size + this.due.length > 0;
  }

  tick(): void {
    const { clock, config } = this.options;
    const now = clock.monotonicMs();
    if (this.cleaning.size === 0) this.streakFromMs = Math.max(this.streakFromMs, now);
    // Other shards may have been using all the cleaner threads.
    this.beginDue();
    if (this.due.length > 0 && now < this.checkedMs + config.number('log.cleaner.backoff.ms')) return;
    if (this.isChecking || now < this.nextCheckMs || !config.effective.values.boolean('log.cleaner.enable')) return;
    if (this.threads === 0) return;
    this.nextCheckMs = now + config.number('log.cleaner.backoff.ms');
    this.checkedMs = now;
    this.check();
  }

  /** The cleaner's gauges; none if it is turned off. */
  gauges(): Record<CleanerGauge, number> {
    const { clock, config, replicas } = this.options;
    const isOn = config.effective.values.boolean('log.cleaner.enable');
    const { partitions } = replicas.metadata;
    let uncleanableLogs = 0;
    for (const [row, generation] of this.uncleanable) {
      if (partitions.isLive(row) && partitions.topicGeneration(row) === generation) uncleanableLogs += 1;
    }
    return {
      dirtiestPercent: isOn ? Math.floor(100 * this.dirtiestRatio) : 0,
      uncleanableLogs,
      cleanerLookAgeMs: isOn ? Math.round(clock.monotonicMs() - this.checkedMs) : 0,
    };
  }

  private get threads(): number {
    return this.options.config.number('log.cleaner.threads');
  }

  private check(): void {
    this.isChecking = true;
    this.options.slices.run(this.compactedRows(), (rows) => this.checkLogs(rows));
  }

  private checkLogs(rows: readonly PartitionRow[]): void {
    const { clock } = this.options;
    const candidates: Candidate[] = [];
    const visit = (partition: Partition, next: () => void): void => {
      const nowMs = clock.wallMs();
      partition.log.cleaner.plan(nowMs, (error, plan) => {
        if (error !== null) {
          this.options.logger.warn(
            { err: error, partition: partition.name },
            'a log could not be checked for cleaning',
          );
          partition.readFailures.failed(error);
        } else this.recordPlan(partition, plan, candidates);
        next();
      });
    };
    this.visit(rows, visit, () => {
      this.isChecking = false;
      const ratios = [...candidates, ...this.checkResults.values()].map(({ dirtyRatio }) => dirtyRatio);
      this.dirtiestRatio = ratios.reduce((max, ratio) => Math.max(max, ratio), 0);
      candidates.sort((a, b) => a.triedMs - b.triedMs || b.dirtyRatio - a.dirtyRatio);
      this.due = candidates.reverse();
      this.beginDue();
    });
  }

  /** A cleaning may end within `begin`, so this loops instead of recursing. */
  private beginDue(): void {
    if (this.isBeginning || this.isClosed || this.options.clock.monotonicMs() < this.streakFromMs) return;
    this.isBeginning = true;
    const { partitions } = this.options.replicas.metadata;
    for (let next = this.due.at(-1); next !== undefined; next = this.due.at(-1)) {
      const isCurrent = partitions.isLive(next.row) && partitions.topicGeneration(next.row) === next.topicGeneration;
      if (isCurrent && this.mayBeCleaned(next.row) && !this.begin(next.row)) break;
      this.due.pop();
    }
    this.isBeginning = false;
  }

  private recordPlan(partition: Partition, plan: CleaningPlan, candidates: Candidate[]): void {
    const { row, topicGeneration } = partition.identity;
    const { highWatermark, segmentCount, sizeBytes } = partition.log;
    const { isDue, dirtyRatio, nextCheckMs } = plan;
    if (isDue) candidates.push({ row, topicGeneration, dirtyRatio, triedMs: this.tried.get(row) ?? 0 });
    else
      this.checkResults.set(row, { topicGeneration, highWatermark, segmentCount, sizeBytes, dirtyRatio, nextCheckMs });
  }

  private visit(
    rows: readonly PartitionRow[],
    visit: (partition: Partition, next: () => void) => void,
    done: () => void,
  ): void {
    const { replicas, slices } = this.options;
    const oneDone = countdown(replicas.directories.length, done);
    visitLogs(replicas, slices, rows, cleanerLimits.looksAtOnce, visit, oneDone);
  }

  /** Logs of compacted topics that may have become dirty since they were last looked at. */
  private *compactedRows(): Generator<void, PartitionRow[]> {
    const { replicas, config, clock } = this.options;
    const { topics, partitions } = replicas.metadata;
    const nowMs = clock.wallMs();
    const rows: PartitionRow[] = [];
    const known = this.checkResults;
    const checkResults = new Map<PartitionRow, CheckResult>();
    for (let topicRow = 0; topicRow < topics.rowCount; topicRow++) {
      yield;
      if (!topics.isLive(topicRow) || !config.topicSettings(topicRow).log.cleanupCompact) continue;
      const count = topics.partitionCountOf(topicRow);
      for (let partition = 0; partition < count; partition++) {
        yield;
        const row = topics.partitionRow(topicRow, partition);
        if (row < 0 || !partitions.isLive(row) || !this.mayBeCleaned(row)) continue;
        const summary = replicas.table.summaries.usable(row);
        if (summary !== null && !mayNeedCleaning(summary)) continue;
        const result = known.get(row);
        if (result !== undefined && this.isUnchanged(row, result, nowMs)) checkResults.set(row, result);
        else rows.push(row);
      }
    }
    // Keep only the results for logs that are still listed, and none if the configuration has changed meanwhile.
    if (this.checkResults === known) this.checkResults = checkResults;
    return rows;
  }

  private mayBeCleaned(row: PartitionRow): boolean {
    const { replicas } = this.options;
    const { partitions, runtime } = replicas.metadata;
    if (runtime.logDirectory(row) < 0 || !replicas.table.owns(row) || replicas.table.needsRecovery(row)) return false;
    return !this.cleaning.has(row) && this.uncleanable.get(row) !== partitions.topicGeneration(row);
  }

  private isUnchanged(row: PartitionRow, result: CheckResult, nowMs: number): boolean {
    const { replicas } = this.options;
    const { partitions, runtime } = replicas.metadata;
    const open = replicas.table.peek(row);
    return (
      nowMs < result.nextCheckMs &&
      result.topicGeneration === partitions.topicGeneration(row) &&
      result.highWatermark === runtime.highWatermark(row) &&
      result.sizeBytes === runtime.sizeBytes(row) &&
      result.segmentCount === (open?.hasLog ? open.log.segmentCount : runtime.closedSegmentCount(row))
    );
  }

  /** Returns false if all of the node's cleaner threads are in use. */
  private begin(row: PartitionRow): boolean {
    const { slots, clock } = this.options;
    const slot = slots.take(this.threads);
    if (slot < 0) return false;
    this.cleaning.add(row);
    // After a log's first failure the other logs are checked immediately, so that it does not delay them.
    const isFirstTry = !this.tried.has(row);
    this.tried.set(row, clock.monotonicMs());
    this.visit(
      [row],
      (partition, next) => {
        partition.log.cleaner.plan(clock.wallMs(), (error, plan) => {
          if (error === null && plan.isDue) this.clean(partition, plan, next);
          else {
            if (error === null) this.tried.delete(row);
            next();
          }
        });
      },
      () => {
        this.cleaning.delete(row);
        slots.release(slot);
        this.pauseIfDue();
        if (isFirstTry) this.nextCheckMs = clock.monotonicMs();
        this.beginDue();
      },
    );
    return true;
  }

  private pauseIfDue(): void {
    const { clock, replicas } = this.options;
    const nowMs = clock.monotonicMs();
    if (replicas.metadata.placement.runningShards === 1 || nowMs - this.streakFromMs < cleanerLimits.streakMs) return;
    this.streakFromMs = nowMs + cleanerLimits.pauseMs;
  }

  private clean(partition: Partition, plan: CleaningPlan, next: () => void): void {
    const { clock, jobs } = this.options;
    const startedMs = clock.monotonicMs();
    const { retainedOffset } = partition.replication;
    partition.log.cleaner.clean(
      plan,
      { ...this.settings(), retainedOffset },
      heedingHolds(jobs, partition),
      (report) => {
        partition.logChanged('end');
        this.ended(partition, report, Math.round(clock.monotonicMs() - startedMs));
        next();
      },
    );
  }

  private settings(): CleaningSettings {
    const { config, random } = this.options;
    const threads = Math.max(1, this.threads);
    const hashKey = new Uint8Array(16);
    random.fill(hashKey);
    return {
      mapBytes: Math.floor(config.number('log.cleaner.dedupe.buffer.size') / threads),
      loadFactor: config.number('log.cleaner.io.buffer.load.factor'),
      readBytes: Math.floor(config.number('log.cleaner.io.buffer.size') / threads / 2),
      bytesPerSecond: config.number('log.cleaner.io.max.bytes.per.second') / threads,
      hashKey: new Uint32Array(hashKey.buffer),
    };
  }

  private ended(partition: Partition, report: CleaningReport, ms: number): void {
    const { logger, clock } = this.options;
    const { status, detail, cleanedOffset, bytesRead, bytesWritten } = report;
    const { name } = partition;
    if (status === 'cleaned') {
      this.tried.delete(partition.identity.row);
      logger.info({ partition: name, cleanedOffset, bytesRead, bytesWritten, ms }, 'a log was cleaned');
      // Check again immediately, since there may be more to clean.
      this.nextCheckMs = clock.monotonicMs();
    } else if (status === 'corrupt' || status === 'too-large') {
      this.uncleanable.set(partition.identity.row, partition.identity.topicGeneration);
      logger.error({ partition: name, status, detail }, 'a log cannot be cleaned, and is marked as uncleanable');
      if (status === 'corrupt') partition.readFailures.suspect(-1);
    } else if (status === 'failed' || status === 'unreadable') {
      logger.warn({ partition: name, detail }, 'log cleaning failed and will be retried');
      if (status === 'unreadable') partition.readFailures.suspect(-1);
    }
  }
}
