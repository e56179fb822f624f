import { Backoff } from '../base/backoff.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { Semaphore } from '../base/semaphore.ts';
import type { OffsetSpan } from '../log/segments/corrupt-ranges.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { type Corruption, isUnresolved } from '../protocol/scrub-report.ts';
import { type LocalLogs, type LogName, nameOf } from './local-logs.ts';

const firstBackoffMs = 1000;
const maxBackoffMs = 600_000;
/** Above this many suspect offsets, the whole log is verified. */
const maxSuspects = 32;
const maxResolved = 100;

/** A log that is corrupt, is suspected to be, or was verified a moment ago. */
interface Entry {
  readonly log: LogName;
  /** -1 stands for the whole log. */
  readonly suspects: Set<number>;
  usesPageCache: boolean;
  unresolved: readonly Corruption[];
  readonly backoff: Backoff;
  dueMs: number;
}

export interface RepairQueueOptions {
  readonly logs: LocalLogs;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** The rate for repairs that start by themselves. */
  bytesPerSecond(): number;
  /** The list of unresolved ranges has changed. */
  changed(): void;
}

/** Repairs the logs of a broker one at a time, reports the outcomes, and retries with a backoff. */
export class RepairQueue {
  resolved: Corruption[] = [];
  private readonly options: RepairQueueOptions;
  private readonly entries = new Map<string, Entry>();
  private readonly lock = new Semaphore(() => 1);
  private isRunning = false;

  constructor(options: RepairQueueOptions) {
    this.options = options;
  }

  get unresolved(): Corruption[] {
    return [...this.entries.values()].flatMap(({ unresolved }) => unresolved);
  }

  /** Restores the corruption that an earlier process found. */
  restore(corruptions: readonly Corruption[]): void {
    for (const corruption of corruptions) {
      const entry = this.entryOf(corruption);
      entry.unresolved = [...entry.unresolved, corruption];
    }
  }

  /** A reader has failed at `offset`, or at an unknown one if that is -1. */
  suspect(log: LogName, offset: number): void {
    const entry = this.entryOf(log);
    entry.suspects.add(entry.suspects.size < maxSuspects ? offset : -1);
    entry.usesPageCache = true;
  }

  /** A partition has gone on without these records. The finding stays until the next requested scrub. */
  abandoned(range: Corruption): void {
    const { logger, metrics, clock } = this.options;
    const { firstOffset, lastOffset, detail } = range;
    metrics.add('abandonedRanges', 1);
    logger.warn({ partition: nameOf(range), firstOffset, lastOffset, detail }, 'committed records may be lost');
    this.resolved = [...this.resolved, range].slice(-maxResolved);
    // The range may have been pending until now.
    const entry = this.entries.get(nameOf(range));
    if (entry !== undefined && Number.isFinite(entry.dueMs)) entry.dueMs = clock.monotonicMs();
  }

  async runDue(): Promise<void> {
    if (this.isRunning) return;
    this.isRunning = true;
    const { logs, clock } = this.options;
    for (const [name, entry] of this.entries) {
      const lateMs = clock.monotonicMs() - entry.dueMs;
      if (entry.suspects.size + entry.unresolved.length === 0) {
        if (lateMs > entry.backoff.delayMs) this.entries.delete(name);
      } else if (lateMs >= 0 || !logs.has(entry.log)) await this.repair(entry.log, [], this.options.bytesPerSecond());
    }
    this.isRunning = false;
  }

  /** Verifies `found` on disk, along with the log's unresolved ranges. Returns false if the log was unavailable. */
  repair(
    log: LogName,
    found: readonly number[],
    bytesPerSecond: number,
    acceptedLoss: OffsetSpan | null = null,
  ): Promise<boolean> {
    const { logs, clock } = this.options;
    return this.lock.run(async () => {
      const entry = this.entryOf(log);
      const suspects = [...found, ...entry.suspects];
      const all = [...suspects, ...entry.unresolved.map(({ firstOffset }) => firstOffset)];
      if (found.length > 0 && acceptedLoss === null) entry.usesPageCache = false;
      const scope = {
        offsets: all.includes(-1) ? null : all,
        usesPageCache: entry.usesPageCache,
        bytesPerSecond,
        acceptedLoss,
      };
      entry.dueMs = Number.POSITIVE_INFINITY;
      const outcomes = await logs.ask(log, (item) => ({ kind: 'repairLog' as const, ...item, ...scope }));
      if (outcomes?.some(({ state }) => state === 'repaired') === true) entry.backoff.reset();
      entry.dueMs = clock.monotonicMs() + entry.backoff.nextMs();
      if (outcomes === null && logs.has(log)) {
        for (const offset of found) entry.suspects.add(offset);
        return false;
      }
      this.record(
        entry,
        (outcomes ?? []).map(({ nextOffset, ...rest }) => ({ ...entry.log, ...rest, lastOffset: nextOffset - 1 })),
      );
      // Corruption that only a full scan detects, such as in a transaction index, needs another full scan.
      const isPending = entry.unresolved.some(({ state }) => state === 'pending');
      for (const offset of suspects) entry.suspects.delete(offset);
      if (isPending && scope.offsets === null) entry.suspects.add(-1);
      return true;
    });
  }

  /** Whether an earlier verification has left work for this log. */
  isUnresolved(log: LogName): boolean {
    return (this.entries.get(nameOf(log))?.unresolved.length ?? 0) > 0;
  }

  private record(entry: Entry, corruptions: readonly Corruption[]): void {
    const { logger, metrics, changed } = this.options;
    const before = entry.unresolved;
    for (const corruption of corruptions) {
      const { firstOffset, lastOffset, state, detail } = corruption;
      const known = before.find((each) => each.firstOffset <= lastOffset && firstOffset <= each.lastOffset);
      if (known === undefined) metrics.add('corruptRanges', 1);
      if (state === 'repaired') metrics.add('repairedRanges', 1);
      if (known?.state === state && known.detail === detail) continue;
      const fields = { partition: nameOf(entry.log), firstOffset, lastOffset, detail };
      if (isUnresolved(corruption)) logger.error(fields, messages[state]);
      else logger.warn(fields, messages[state]);
    }
    entry.unresolved = corruptions.filter(isUnresolved);
    this.resolved = [...this.resolved, ...corruptions.filter((each) => !isUnresolved(each))].slice(-maxResolved);
    if (JSON.stringify(before) !== JSON.stringify(entry.unresolved)) changed();
  }

  private entryOf({ topic, partition }: LogName): Entry {
    const log = { topic, partition };
    const entry = this.entries.get(nameOf(log)) ?? {
      log,
      suspects: new Set(),
      usesPageCache: false,
      unresolved: [],
      backoff: new Backoff(firstBackoffMs, maxBackoffMs),
      dueMs: 0,
    };
    this.entries.set(nameOf(log), entry);
    return entry;
  }
}

const messages: Readonly<Record<Corruption['state'], string>> = {
  repaired: 'a corrupt part of a log was repaired',
  rebuilding: 'a corrupt log cannot be repaired in place, so its replica goes offline',
  pending: 'a log is corrupt, and cannot be repaired yet',
  lost: 'a log is corrupt, and its records are lost; `millrace scrub accept-loss --all` skips all lost records',
  discarded: 'corrupt records were discarded',
};
