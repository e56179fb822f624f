import { backoffDelayMs } from '../base/backoff.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { type DirectoryHealth, directoryCondition, type InodeBudget, isUnwritable } from '../base/directory-health.ts';
import { searchFailedMessage, type VolumeSpace } from '../base/disk.ts';
import type { Logger } from '../base/logger.ts';
import { watchCell } from '../base/operation-watch.ts';

const mib = 1 << 20;
const maxCheckIntervalMs = 1000;
/**
 * A directory is slow after this fraction of the timeout, so the controller learns in time if all replicas are slow.
 */
const slowFraction = 1 / 5;
/** Fsyncs and cold reads queue at the device, so their timeout is this many times longer. */
const otherOperationTimeouts = 6;
/** A full directory accepts writes again once its free space reaches this multiple of the reserve. */
const resumeFactor = 1.25;
/** How long a directory counts as recovering, in multiples of the timeout. The time doubles with each relapse. */
const recoveryTimeouts = { first: 6, max: 192 };
const maxDefaultReserveBytes = 1024 * mib;
/** Producers write less than this between two measurements, so space beyond it need not be measured exactly. */
const maxBytesPerCheck = 4096 * mib;
/** A measurement that lists all segments can be slow. The next one waits `factor` times its excess over `slowMs`. */
const measurementPause = { slowMs: 400, factor: 4, maxMs: 10_000 } as const;
const defaultTimeoutMs = 5000;
const maxReserveInodes = 4096;
/** A log creates its two indexes, a producer snapshot and its epoch checkpoint only later, and cannot be refused then. */
const inodesOwedPerLog = 4;

export interface DirectoryMonitorOptions {
  readonly path: string;
  readonly health: DirectoryHealth;
  readonly clock: Clock;
  readonly logger: Logger;
  /** millrace.log.dir.reserve.bytes */
  readonly reserveBytes: number;
  /** millrace.log.dir.timeout.ms */
  readonly timeoutMs: number;
  /** The number of logs in the directory. */
  readonly logCount?: () => number;
  /** Below `wantedBytes`, it must also count the space that the file system can take back. */
  measure(done: (space: VolumeSpace | undefined) => void, wantedBytes: number): void;
  /** The condition has changed. */
  changed(): void;
}

/** 256 MiB for each TiB, within 256 MiB and 1 GiB, but at most a sixteenth of the volume. */
export function defaultReserveBytes(totalBytes: number): number {
  return Math.floor(Math.min(totalBytes / 16, Math.max(256 * mib, totalBytes / 4096), maxDefaultReserveBytes));
}

interface WatchedCell {
  readonly cell: Int32Array;
  readonly isWrite: boolean;
  operation: number;
  waitedMs: number;
}

/**
 * Finds out whether a log directory is full or hung, without ever waiting for it. Time is counted in checks, so a
 * process that was suspended does not blame its disk.
 */
export class DirectoryMonitor {
  private readonly options: DirectoryMonitorOptions;
  private readonly watched: WatchedCell[] = [];
  private readonly timeoutMs: number;
  private readonly intervalMs: number;
  private timer: Timer | undefined;
  /** Infinite while a measurement is in progress. */
  private measuresAtMs = Number.NEGATIVE_INFINITY;
  private hasWarnedOfSpace = false;
  private hasSearchFailed = false;
  private isFull = false;
  /** The longest wait of an operation in flight, as a fraction of its timeout. */
  private overdueRatio = 0;
  private sinceSlowMs = Number.POSITIVE_INFINITY;
  private sinceUnwritableMs = Number.POSITIVE_INFINITY;
  private recoveryMs = 0;
  private relapseCount = 0;

  constructor(options: DirectoryMonitorOptions) {
    this.options = options;
    const { health, timeoutMs } = options;
    this.timeoutMs = timeoutMs === 0 ? defaultTimeoutMs : timeoutMs;
    this.intervalMs = Math.min(maxCheckIntervalMs, this.timeoutMs * slowFraction);
    for (let thread = 0; timeoutMs > 0 && thread < health.threadCount; thread++) {
      for (const index of Object.values(watchCell)) {
        const isWrite = index !== watchCell.other;
        this.watched.push({ cell: health.cellsOf(thread).subarray(index), isWrite, operation: 0, waitedMs: 0 });
      }
    }
  }

  start(): void {
    this.timer = this.options.clock.schedule(this.intervalMs, () => this.start());
    this.checkOperations();
    this.options.health.ageNoSpace();
    this.measure();
    this.publish();
  }

  close(): void {
    this.timer?.cancel();
  }

  private checkOperations(): void {
    const wasHung = this.overdueRatio >= 1;
    this.overdueRatio = 0;
    for (const watched of this.watched) {
      const operation = Atomics.load(watched.cell, 0);
      watched.waitedMs = operation !== 0 && operation === watched.operation ? watched.waitedMs + this.intervalMs : 0;
      watched.operation = operation;
      const timeouts = watched.isWrite ? 1 : otherOperationTimeouts;
      this.overdueRatio = Math.max(this.overdueRatio, watched.waitedMs / (timeouts * this.timeoutMs));
    }
    this.options.health.setWritesHung(
      this.watched.some(({ isWrite, waitedMs }) => isWrite && waitedMs >= this.timeoutMs),
    );
    this.sinceSlowMs = this.overdueRatio >= slowFraction ? 0 : this.sinceSlowMs + this.intervalMs;
    this.sinceUnwritableMs += this.intervalMs;
    if (wasHung === this.overdueRatio >= 1) return;
    const { logger, path: directory, timeoutMs } = this.options;
    if (wasHung) logger.info({ directory }, 'a hung log directory is responding again');
    else logger.error({ directory, timeoutMs }, 'a log directory is hung; replicas on healthy disks take over');
  }

  private measure(): void {
    const { health, clock, logger, path: directory, reserveBytes: configured } = this.options;
    const beganMs = clock.monotonicMs();
    if (beganMs < this.measuresAtMs || configured === 0) return;
    this.measuresAtMs = Number.POSITIVE_INFINITY;
    const wantedBytes = resumeFactor * Math.max(configured, maxDefaultReserveBytes) + maxBytesPerCheck;
    const measured = health.beginMeasurement();
    this.options.measure((space) => {
      const nowMs = clock.monotonicMs();
      const { slowMs, factor: pauseFactor, maxMs } = measurementPause;
      this.measuresAtMs = nowMs + Math.min(pauseFactor * (nowMs - beganMs - slowMs), maxMs);
      // Some FUSE file systems report a size of 0.
      if (space === undefined || space.totalBytes === 0) {
        if (!this.hasWarnedOfSpace) logger.warn({ directory }, 'the free space of a log directory is unknown');
        this.hasWarnedOfSpace = true;
        // Clear the last measurement. Otherwise appends would eventually exhaust it, however much data is deleted.
        if (!this.isFull) measured(0, 0, false);
        return;
      }
      const { totalBytes, usableBytes, searchError: err } = space;
      if (err !== undefined && !this.hasSearchFailed) logger.warn({ err, directory }, searchFailedMessage);
      this.hasSearchFailed = err !== undefined;
      const reserveBytes = configured < 0 ? defaultReserveBytes(totalBytes) : configured;
      const inodes = this.inodeBudget(space);
      const factor = health.isFull ? resumeFactor : 1;
      const lacksInodes = inodes !== undefined && inodes.usable <= inodes.reserve * factor;
      const isFull = usableBytes <= reserveBytes * factor || lacksInodes;
      measured(usableBytes, reserveBytes, isFull, inodes);
      if (isFull === this.isFull) return;
      this.isFull = isFull;
      const fields = { directory, usableBytes, reserveBytes, ...(lacksInodes && { freeInodes: space.inodes?.free }) };
      if (isFull) logger.error(fields, 'a log directory is full, and rejects producers until space is freed');
      else logger.info(fields, 'a log directory that was full accepts producers again');
      this.publish();
    }, wantedBytes);
  }

  private inodeBudget({ inodes }: VolumeSpace): InodeBudget | undefined {
    if (inodes === undefined) return undefined;
    const usable = inodes.free - inodesOwedPerLog * (this.options.logCount?.() ?? 0);
    return { usable, reserve: Math.min(maxReserveInodes, Math.ceil(inodes.total / 16)) };
  }

  private publish(): void {
    const { health, changed } = this.options;
    const condition = this.condition();
    if (isUnwritable(condition)) {
      if (!isUnwritable(health.condition)) {
        const maxMs = recoveryTimeouts.max * this.timeoutMs;
        this.relapseCount = this.sinceUnwritableMs <= 2 * maxMs ? this.relapseCount + 1 : 0;
        this.recoveryMs = backoffDelayMs(recoveryTimeouts.first * this.timeoutMs, maxMs, this.relapseCount);
      }
      this.sinceUnwritableMs = 0;
    }
    if (condition === health.condition) return;
    health.setCondition(condition);
    changed();
  }

  private condition(): number {
    if (this.overdueRatio >= 1) return directoryCondition.hung;
    if (this.isFull || this.options.health.lacksSpace) return directoryCondition.full;
    if (this.sinceSlowMs < this.timeoutMs) return directoryCondition.slow;
    return this.sinceUnwritableMs <= this.recoveryMs ? directoryCondition.recovering : directoryCondition.healthy;
  }
}
