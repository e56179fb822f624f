import type { Disk } from '../base/disk.ts';
import { type AlterScrubRequest, type Corruption, isWholePass, type ScrubStatus } from '../protocol/scrub-report.ts';
import type { StrayLogQuery, StrayLogReport } from '../protocol/stray-report.ts';
import { BrokerWaits } from './broker-waits.ts';
import type { LogName } from './local-logs.ts';
import { neededBecause, type StrayUsers } from './needed-strays.ts';
import { RepairQueue } from './repair-queue.ts';
import { readCheckpoint, type ScrubCheckpoint, writeCheckpoint } from './scrub-checkpoint.ts';
import { type ScrubParts, type ScrubPlan, ScrubRun } from './scrub-run.ts';
import { StrayInventory, type StrayInventoryOptions } from './stray-inventory.ts';

/** A broker that has just started is busy with recovery and with catching up. */
const startDelayMs = 600_000;
const checkpointIntervalMs = 60_000;
const maxReported = 100;
const maxStored = 1000;

export interface ScrubberOptions
  extends ScrubParts,
    Pick<StrayUsers, 'nodeId' | 'metadata' | 'isUnfenced'>,
    Pick<StrayInventoryOptions, 'changedMs'> {
  readonly config: { number(name: string): number };
  readonly disks: readonly Disk[];
  /** Lets the partitions of a shard go on without the absent replicas that they wait for. */
  endWaits(shard: number): Promise<unknown>;
  fatal(error: unknown): void;
}

/** The rate for verifications that no operator has asked for. They continue if the background scrub is disabled. */
function repairBytesPerSecond(config: ScrubberOptions['config']): number {
  return config.number('millrace.scrub.bytes.per.second') || 8 * 1024 * 1024;
}

/** Schedules the scrubbing and the repairs of a whole broker. It lives on the first shard, and reads no records. */
export class Scrubber {
  readonly waits: BrokerWaits;
  private readonly options: ScrubberOptions;
  private readonly repairs: RepairQueue;
  private readonly strays: StrayInventory;
  private checkpoint: ScrubCheckpoint = { startedMs: -1, completedMs: -1, position: null, unresolved: [] };
  private run: ScrubRun | null = null;
  private readonly createdMs: number;
  private loading: Promise<void> | undefined;
  private isReady = false;
  private isClosed = false;
  private isSaving = false;
  private saveAtMs = Number.POSITIVE_INFINITY;
  /** The result of a requested pass is kept until this time, so that the operator's command can fetch it. */
  private keptUntilMs = 0;

  constructor(options: ScrubberOptions) {
    this.options = options;
    this.waits = new BrokerWaits(options.logger);
    this.createdMs = options.clock.monotonicMs();
    this.repairs = new RepairQueue({
      ...options,
      bytesPerSecond: () => repairBytesPerSecond(options.config),
      changed: () => this.saveWithin(0),
    });
    const awaitsRepair = ({ topic, partition }: LogName) =>
      this.repairs.unresolved.some(
        (each) => each.state === 'pending' && each.topic === topic && each.partition === partition,
      );
    const users = { ...options, awaitsRepair };
    this.strays = new StrayInventory({ ...options, neededBecause: (disk, name) => neededBecause(users, disk, name) });
  }

  /** Called once the broker's logs have been located. */
  start(): void {
    this.loading ??= this.load().catch(this.options.fatal);
  }

  close(): void {
    this.isClosed = true;
    this.run?.cancel();
  }

  get unresolvedCount(): number {
    return this.repairs.unresolved.length;
  }

  tick(): void {
    if (!this.isReady || this.isClosed) return;
    const { clock, config, fatal } = this.options;
    const nowMs = clock.monotonicMs();
    this.repairs.runDue().catch(fatal);
    if (nowMs >= this.saveAtMs && !this.isSaving) this.save().catch(fatal);
    const bytesPerSecond = (): number => config.number('millrace.scrub.bytes.per.second');
    if (bytesPerSecond() === 0 && this.running?.isRequested === false) {
      this.run?.cancel();
      this.run = null;
    }
    if (this.running !== null || bytesPerSecond() === 0 || nowMs < this.keptUntilMs) return;
    const intervalMs = config.number('millrace.scrub.interval.ms');
    const { position: from, startedMs } = this.checkpoint;
    // The absolute value keeps a clock that was set back from postponing the pass.
    const isDue = from !== null || startedMs < 0 || Math.abs(clock.wallMs() - startedMs) >= intervalMs;
    if (!isDue || nowMs - this.createdMs < Math.min(startDelayMs, intervalMs)) return;
    const advanced: ScrubPlan['advanced'] = (position) => {
      this.checkpoint.position = position;
      this.saveWithin(Math.min(checkpointIntervalMs, intervalMs));
    };
    this.begin({ isRequested: false, topics: null, from, bytesPerSecond, advanced });
  }

  suspect(log: LogName, offset: number): void {
    this.repairs.suspect(log, offset);
    if (this.isReady && !this.isClosed) this.repairs.runDue().catch(this.options.fatal);
  }

  abandoned({ topic, partition, firstOffset, lastOffset, state, detail }: Corruption): void {
    // The records that were given up are in a new stray log.
    for (const disk of this.options.disks) disk.health?.strayAdded();
    this.repairs.abandoned({ topic, partition, firstOffset, lastOffset, state, detail });
  }

  /** Null: the broker is starting, and may still mark logs as stray. */
  async describeStrays(query: StrayLogQuery): Promise<StrayLogReport | null> {
    await this.loading;
    return this.isReady ? this.strays.describe(query) : null;
  }

  /** Null: the broker is starting, or the log whose loss is accepted is not available. */
  async respond({ start, acceptLoss, endWaits, removeStrayLogs }: AlterScrubRequest): Promise<ScrubStatus | null> {
    await this.loading;
    if (!this.isReady) return null;
    if (start !== undefined && this.running?.isRequested !== true) {
      this.run?.cancel();
      this.repairs.resolved = [];
      const { topics, bytesPerSecond } = start;
      this.begin({ isRequested: true, topics, from: null, bytesPerSecond: () => bytesPerSecond, advanced: () => {} });
    }
    if (endWaits === true) await Promise.all(this.waits.shards.map(this.options.endWaits));
    if (acceptLoss !== undefined) {
      const { firstOffset, lastOffset } = acceptLoss;
      if (!(await this.repairs.repair(acceptLoss, [firstOffset], 0, { firstOffset, nextOffset: lastOffset + 1 })))
        return null;
    }
    const strayLogRemovals = removeStrayLogs && (await this.strays.remove(removeStrayLogs));
    const { unresolved, resolved } = this.repairs;
    return {
      pass: this.run && { ...this.run.progress },
      completedMs: this.checkpoint.completedMs,
      unresolvedCount: unresolved.length,
      corruptions: [...unresolved.slice(0, maxReported), ...resolved],
      ...(this.waits.total.count > 0 && { waits: this.waits.total }),
      ...(strayLogRemovals && { strayLogRemovals }),
    };
  }

  private get running() {
    return this.run?.progress.endedMs === -1 ? this.run.progress : null;
  }

  private get disk(): Disk | undefined {
    return this.options.disks.find((disk) => disk.isOnline());
  }

  private begin(plan: ScrubPlan): void {
    const { clock, logger, fatal } = this.options;
    const run = new ScrubRun(this.options, this.repairs, plan);
    const { progress } = run;
    this.run = run;
    const ended = (): void => {
      if (run.isCancelled) return;
      progress.endedMs = clock.wallMs();
      const { verifiedLogs, verifiedBytes, skippedLogs, startedMs, endedMs } = progress;
      logger.info({ verifiedLogs, verifiedBytes, skippedLogs, ms: endedMs - startedMs }, 'a scrub has finished');
      if (plan.isRequested) this.keptUntilMs = clock.monotonicMs() + checkpointIntervalMs;
      if (plan.topics !== null) return;
      const completedMs = isWholePass(progress) ? endedMs : this.checkpoint.completedMs;
      this.checkpoint = { ...this.checkpoint, startedMs, completedMs, position: null };
      this.saveWithin(0);
    };
    run.run().then(ended, fatal);
  }

  private async load(): Promise<void> {
    const { disk } = this;
    this.checkpoint = (disk && (await readCheckpoint(disk, this.options.logger))) ?? this.checkpoint;
    this.repairs.restore(this.checkpoint.unresolved);
    this.isReady = true;
  }

  private saveWithin(ms: number): void {
    this.saveAtMs = Math.min(this.saveAtMs, this.options.clock.monotonicMs() + ms);
  }

  private async save(): Promise<void> {
    const { disk } = this;
    if (disk === undefined) return;
    this.isSaving = true;
    this.saveAtMs = Number.POSITIVE_INFINITY;
    await writeCheckpoint(disk, this.options.logger, {
      ...this.checkpoint,
      unresolved: this.repairs.unresolved.slice(0, maxStored),
    });
    this.isSaving = false;
  }
}
