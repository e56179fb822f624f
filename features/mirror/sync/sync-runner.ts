import * as v from 'valibot';
import { backoffDelayMs } from '#engine/base/backoff.ts';
import * as shape from '#engine/base/json-shapes.ts';
import type { MirrorTable } from '#engine/base/mirror-store.ts';
import { Semaphore } from '#engine/base/semaphore.ts';
import {
  type SourceActivity,
  type SyncReport,
  type SyncTask,
  sourceActivityShape,
} from '#engine/protocol/mirror-report.ts';
import { pause } from '../../common/pause.ts';
import { Findings } from './findings.ts';
import type { PromotionScope } from './promotion-scope.ts';
import { FatalSyncError, type SyncContext } from './sync-context.ts';

/** A `check` run finds a promotion's blockers. The `final` run precedes the promotion once there are none. */
export type RunKind = 'periodic' | 'check' | 'final';

/**
 * When the source had the state that a run has copied, if that was before the run began. It is 'unchanged' if the run
 * could copy nothing newer than earlier runs.
 */
export type CopiedMoment = number | 'unchanged' | undefined;

/** A periodic run has no scope. */
export type TaskWork = (
  findings: Findings,
  kind: RunKind,
  scope?: PromotionScope,
) => Promise<void> | Promise<CopiedMoment>;

const firstEarlyPauseMs = 100;

interface LastSuccess {
  readonly atMs: number;
  readonly blockers: readonly string[];
  readonly missingCount: number;
  readonly activity?: readonly SourceActivity[] | undefined;
}

const lastSuccessShape = shape.fields<LastSuccess>({
  atMs: shape.finite,
  blockers: v.array(v.string()),
  missingCount: shape.whole(0),
  activity: v.optional(v.array(sourceActivityShape)),
});

/** Runs one of the coordinator's tasks. Its runs never overlap, and do not wait for other tasks. */
export class SyncRunner {
  private readonly context: SyncContext;
  private readonly work: TaskWork;
  private readonly mutex = new Semaphore(() => 1);
  private last: SyncReport;
  private readonly successes: MirrorTable<LastSuccess>;
  private wasBlocked = true;

  constructor(context: SyncContext, task: SyncTask, work: TaskWork) {
    this.context = context;
    this.work = work;
    this.successes = context.options.store.table('tasks', lastSuccessShape);
    this.last = { task, succeededAtMs: null, count: 0, error: null, skipped: [] };
  }

  /** Reports an earlier coordinator's last result until a run succeeds here. */
  get report(): SyncReport {
    const stored = this.last.succeededAtMs === null ? this.successes.get(this.last.task) : undefined;
    if (stored === undefined) return this.last;
    const { state, waivedTopics = [], waivedGroups = [] } = this.context.definition;
    const activity = stored.activity?.filter(
      ({ topic, group }) => !waivedTopics.includes(topic) && (group === undefined || !waivedGroups.includes(group)),
    );
    const last = activity?.length ? { ...this.last, activity } : this.last;
    // All else that was stored before the mirror stopped is about copying, which has ended.
    if (state === 'STOPPED') return last;
    const { atMs: storedSuccessMs, blockers, missingCount } = stored;
    return { ...last, storedSuccessMs, skipped: blockers, blockers, missingCount };
  }

  /** Whether the last run would have allowed a promotion. */
  get isHealthy(): boolean {
    return !this.wasBlocked;
  }

  /** Resolves when the runs that have been requested so far have ended. */
  idle(): Promise<void> {
    return this.mutex.run(async () => undefined);
  }

  /** Resolves when the context is closed. */
  async runPeriodically(): Promise<void> {
    const { signal, definition } = this.context;
    // Retry early at first, so that offsets for newly mirrored records need not wait a whole interval.
    for (let round = 0; !signal.aborted; round++) {
      const { isEarly } = await this.run('periodic');
      const intervalMs = definition.refreshIntervalMs;
      await pause(isEarly ? backoffDelayMs(firstEarlyPauseMs, intervalMs, round) : intervalMs, signal);
    }
  }

  /** Never rejects: a failure is one of the blockers. */
  run(kind: RunKind, scope?: PromotionScope): Promise<Findings> {
    return this.mutex.run(async () => {
      const [findings, startMs] = [new Findings(), Date.now()];
      try {
        await this.context.readStore(findings);
        const moment = await this.work(findings, kind, scope);
        // A failover reports this time as that of the offsets, so it must not advance while they are held back.
        const earlierMs = this.last.succeededAtMs ?? this.successes.get(this.last.task)?.atMs ?? startMs;
        const atMs = moment === 'unchanged' ? earlierMs : startMs;
        this.recordSuccess(findings, typeof moment === 'number' ? moment : atMs);
      } catch (error) {
        addFailure(findings, `The mirror cannot copy ${this.last.task}`, error);
        if (!this.context.signal.aborted) this.recordFailure((error as Error).message);
      }
      this.wasBlocked = findings.isBlocked;
      return findings;
    });
  }

  private recordSuccess({ count, missingCount, skipped, failures: blockers, activity }: Findings, atMs: number): void {
    const { name: mirror, logger } = this.context.options;
    const { task, error, skipped: before } = this.last;
    if (error !== null) logger.info({ mirror, task }, 'a mirror task has recovered');
    const added = skipped.filter((sentence) => !before.includes(sentence));
    if (added.length > 0) logger.info({ mirror, task, skipped: added }, 'a mirror task skipped some items');
    this.last = {
      task,
      succeededAtMs: atMs,
      count,
      missingCount,
      error: null,
      skipped,
      blockers,
      ...(activity.length > 0 && { activity }),
    };
    this.successes.set(task, { atMs, blockers, missingCount, activity: this.last.activity });
  }

  private recordFailure(error: string): void {
    const { name: mirror, logger } = this.context.options;
    if (this.last.error === null) logger.warn({ mirror, task: this.last.task, error }, 'a mirror task failed');
    this.last = { ...this.last, error };
  }
}

export function addFailure(findings: Findings, what: string, error: unknown): void {
  const sentence = `${what}: ${(error as Error).message}`;
  findings.hasFailed = true;
  if (error instanceof FatalSyncError) findings.refuse(sentence);
  else findings.block(sentence);
}
