/** Executes reassignments in batches while monitoring the cluster. All persistent state lives in the cluster. */

import { partitionName } from '#client/call-leaders.ts';
import { Backoff } from '#engine/base/backoff.ts';
import { growingTopics } from '#engine/metadata/config/growing-topics.ts';
import { CommandError } from '../common/command-error.ts';
import { LeaseLost } from '../common/lease/lease.ts';
import { countText } from '../common/text/count-text.ts';
import { namesText } from '../common/text/names-text.ts';
import { sizeText } from '../common/text/size-text.ts';
import { batchesOf, batchOf, liveBytesPerSecond, type ReassignmentBatch } from './batches.ts';
import { RunEstimate } from './estimate.ts';
import { batchSentences, timeText } from './explain.ts';
import { healthProblemIn } from './health-check.ts';
import { addingBrokers, isSameOrder, type PlannedReassignment, sumOf } from './model.ts';
import type { ClusterProgress, ReassignableCluster } from './reassignable-cluster.ts';

const firstPauseMs = 100;
const longestPauseMs = 2000;
const growthPauseMs = 500;
/** Polling a large cluster is costly, so the pause is this multiple of a poll's duration. */
const pollPauseFactor = 4;
const progressEveryMs = 10_000;
/** A health problem halves the throttle after this time, and stops the run after `stopAfterMs`. */
const slowDownAfterMs = 3000;
const stopAfterMs = 20_000;
/** The throttle doubles again after this long without problems. */
const speedUpAfterMs = 60_000;
const maxHalvings = 4;
/** A batch without progress for this long counts as stalled. */
const stallMs = 600_000;

export interface ReassignmentSettings {
  /** For each broker, in each direction. */
  readonly bytesPerSecond: number;
  readonly slowestResponseMs: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** A run stopped early and has cleaned up. */
export class RunStopped extends CommandError {}

export class ReassignmentExecutor {
  private readonly cluster: ReassignableCluster;
  private readonly settings: ReassignmentSettings;
  private halvings = 0;
  private unhealthySinceMs: number | null = null;
  private rateSinceMs = 0;
  private reportedAtMs = 0;

  constructor(cluster: ReassignableCluster, settings: ReassignmentSettings) {
    this.cluster = cluster;
    this.settings = settings;
  }

  /**
   * Finishes a killed run's reassignments and removes its throttle. That run cannot be alive, because the caller holds
   * the lease. Throws CommandError if other reassignments are in progress.
   */
  async finishEarlierRun(sampleMs: number): Promise<void> {
    const { cluster } = this;
    const ours = await cluster.throttled();
    const moving = await this.movesAfterGrowth(ours);
    const foreign = [...moving.keys()].filter((name) => !ours.has(name));
    if (foreign.length > 0) {
      throw new CommandError(
        `Another command is moving ${namesText(foreign)}. Wait for it; \`kafka-reassign-partitions.sh --list\` shows its moves.`,
      );
    }
    if (moving.size === 0) return cluster.throttle([], 0);
    this.settings.say(`An earlier run left ${countText(moving.size, 'move')} unfinished.`);
    await this.run([batchOf(await this.ongoingMoves(moving, sampleMs))]);
  }

  /** The controller adds replicas to internal topics when a broker joins, which must not fail the command that adds it. */
  private async movesAfterGrowth(ours: Pick<ReadonlySet<string>, 'has'>): Promise<ClusterProgress['moving']> {
    for (let waitedMs = 0; ; waitedMs += growthPauseMs) {
      const { moving } = await this.cluster.readProgress([]);
      const isGrowing = [...moving].some(
        ([name, { topic, removing }]) => !ours.has(name) && growingTopics.includes(topic) && removing.length === 0,
      );
      if (!isGrowing || waitedMs >= stallMs || this.settings.signal.aborted) return moving;
      if (waitedMs === 0) this.settings.say('Waiting for the new replicas of internal topics.');
      await this.cluster.sleep(growthPauseMs);
    }
  }

  /**
   * Cancels the reassignment of a partition, even another client's, and removes a throttle that no run needs any more. Throws
   * CommandError.
   */
  async cancel(name: string): Promise<void> {
    const { cluster, settings } = this;
    const now = await cluster.readProgress([]);
    const move = (await this.ongoingMoves(now.moving, 0)).find(({ of }) => partitionName(of) === name);
    if (move === undefined) throw new CommandError(`${name} is not being reassigned.`);
    if (!mayCancel(move, now)) {
      throw new CommandError(`${name} needs its new replicas, because too few of the old ones are in sync.`);
    }
    const ours = await cluster.throttled();
    const [refused] = await cluster.reassign([{ ...move.of, replicas: null }]);
    if (refused !== undefined) throw new CommandError(`The controller refuses to cancel ${name}: ${refused.text}`);
    settings.say(`Cancelled the reassignment of ${name}.`);
    if (!now.moving.keys().some((other) => other !== name && ours.has(other))) await cluster.throttle([], 0);
  }

  private async ongoingMoves(moving: ClusterProgress['moving'], sampleMs: number): Promise<PlannedReassignment[]> {
    return (await this.cluster.weigh(sampleMs)).partitions.flatMap((now): PlannedReassignment[] => {
      const ongoing = moving.get(partitionName(now));
      if (ongoing === undefined) return [];
      const without = (ids: readonly number[]): number[] => ongoing.replicas.filter((id) => !ids.includes(id));
      const of = { ...now, replicas: without(ongoing.adding) };
      return [{ of, to: without(ongoing.removing), causes: [{ kind: 'unfinished' }] }];
    });
  }

  /** Throws RunStopped, CommandError, KafkaError, NoResponse. */
  async execute(moves: readonly PlannedReassignment[]): Promise<void> {
    if (moves.length > 0) await this.run(batchesOf(moves, this.settings.bytesPerSecond));
  }

  private get bytesPerSecond(): number {
    return this.settings.bytesPerSecond / 2 ** this.halvings;
  }

  private async run(batches: readonly ReassignmentBatch[]): Promise<void> {
    const { cluster } = this;
    const start = await cluster.readProgress([]);
    const estimate = new RunEstimate(batches);
    let begun: readonly PlannedReassignment[] = [];
    this.unhealthySinceMs = null;
    this.reportedAtMs = cluster.nowMs();
    try {
      for (const batch of batches) {
        const now = await this.waitUntilHealthy(start);
        const startMs = cluster.nowMs();
        begun = batch.moves.filter((move) => this.isStillPossible(move, now));
        await this.begin(begun, now);
        await this.monitorMoves(begun, start, estimate);
        estimate.finishedBatch(cluster.nowMs() - startMs, this.bytesPerSecond);
        this.reportProgress(estimate);
      }
    } catch (error) {
      if (!(error instanceof LeaseLost)) await this.cancelRun(begun, error as Error);
      throw error;
    }
    await cluster.throttle([], 0);
  }

  private async waitUntilHealthy(start: ClusterProgress): Promise<ClusterProgress> {
    for (; ; await this.cluster.sleep(longestPauseMs)) {
      const now = await this.cluster.readProgress([]);
      const trouble = healthProblemIn(now, start, this.settings.slowestResponseMs);
      await this.adjustThrottleOrStop(trouble, []);
      if (trouble === null) return now;
    }
  }

  private isStillPossible({ of, to, causes }: PlannedReassignment, { partitions, moving }: ClusterProgress): boolean {
    const name = partitionName(of);
    const replicas = partitions.get(name)?.replicas ?? [];
    const isAsPlanned = !moving.has(name) && (isSameOrder(replicas, of.replicas) || isSameOrder(replicas, to));
    if (isAsPlanned || causes[0].kind === 'unfinished') return true;
    this.settings.say(`${name} is left out: it was changed or deleted after the plan was made.`);
    return false;
  }

  private async begin(moves: readonly PlannedReassignment[], { moving }: ClusterProgress): Promise<void> {
    for (const sentence of batchSentences(moves)) this.settings.say(sentence);
    await this.throttle(moves);
    const changed = moves.filter(({ of, to }) => !isSameOrder(of.replicas, to) && !moving.has(partitionName(of)));
    const [refused] = await this.cluster.reassign(changed.map(({ of, to }) => ({ ...of, replicas: to })));
    if (refused !== undefined)
      throw stoppedError(`the controller refuses to move ${partitionName(refused)}: ${refused.text}`);
  }

  private throttle(moves: readonly PlannedReassignment[]): Promise<void> {
    const copying = moves.filter((move) => addingBrokers(move).length > 0);
    return this.cluster.throttle(copying, this.bytesPerSecond + liveBytesPerSecond(copying));
  }

  /** Waits until the partitions have their new replicas and leaders. */
  private async monitorMoves(
    moves: readonly PlannedReassignment[],
    start: ClusterProgress,
    estimate: RunEstimate,
  ): Promise<void> {
    const { cluster } = this;
    let best = { work: Infinity, atMs: 0 };
    for (const backoff = new Backoff(firstPauseMs, longestPauseMs, 1.5); ; backoff.grow()) {
      const askedMs = cluster.nowMs();
      const now = await cluster.readProgress(moves);
      const nowMs = cluster.nowMs();
      const stages = Object.groupBy(moves, (move) => stageOf(move, now));
      const { copying = [], electable = [], astray = [] } = stages;
      if (copying.length + electable.length + astray.length === 0) return;
      if (electable.length > 0) await cluster.elect(electable.map(({ of }) => of));
      const lacking = sumOf(copying, ({ of }) => now.lackingBytes.get(partitionName(of)) ?? 0);
      estimate.copying(lacking, nowMs);
      const work = lacking + copying.length;
      if (work < best.work) best = { work, atMs: nowMs };
      if (nowMs - best.atMs > stallMs) {
        throw stoppedError(
          `the reassignments have made no progress for ${timeText(stallMs)}. Is the throttle too low?`,
        );
      }
      const undone = astray.length === 0 ? null : `another command has changed ${partitionName(astray[0].of)}`;
      await this.adjustThrottleOrStop(healthProblemIn(now, start, this.settings.slowestResponseMs) ?? undone, copying);
      if (nowMs - this.reportedAtMs >= progressEveryMs) this.reportProgress(estimate);
      await cluster.sleep(Math.max(backoff.delayMs, Math.min(progressEveryMs, pollPauseFactor * (nowMs - askedMs))));
    }
  }

  private reportProgress(estimate: RunEstimate): void {
    this.settings.say(estimate.text(this.bytesPerSecond));
    this.reportedAtMs = this.cluster.nowMs();
  }

  /** Changes the throttle, or throws RunStopped. */
  private async adjustThrottleOrStop(trouble: string | null, moves: readonly PlannedReassignment[]): Promise<void> {
    if (this.settings.signal.aborted) throw stoppedError('the run was interrupted');
    const nowMs = this.cluster.nowMs();
    this.unhealthySinceMs = trouble === null ? null : (this.unhealthySinceMs ?? nowMs);
    const troubleMs = nowMs - (this.unhealthySinceMs ?? nowMs);
    if (troubleMs >= stopAfterMs) throw stoppedError(trouble!);
    const sameRateMs = nowMs - this.rateSinceMs;
    if (Math.min(troubleMs, sameRateMs) >= slowDownAfterMs && this.halvings < maxHalvings) this.halvings++;
    else if (trouble === null && sameRateMs >= speedUpAfterMs && this.halvings > 0) this.halvings--;
    else return;
    this.rateSinceMs = nowMs;
    this.settings.say(
      `The throttle is now ${sizeText(this.bytesPerSecond)}/s: ${trouble ?? 'the cluster is healthy again'}.`,
    );
    await this.throttle(moves);
  }

  /** Cancels what is under way, and removes the throttle. */
  private async cancelRun(moves: readonly PlannedReassignment[], cause: Error): Promise<void> {
    const { cluster, settings } = this;
    try {
      const now = await cluster.readProgress([]);
      const ongoing = moves.filter((move) => stageOf(move, now) === 'copying');
      const needless = ongoing.filter((move) => mayCancel(move, now));
      const refused = await cluster.reassign(needless.map(({ of }) => ({ ...of, replicas: null })));
      const cancelled = needless.length - refused.length;
      if (cancelled > 0) settings.say(`Cancelled ${countText(cancelled, 'unfinished move')}.`);
      if (needless.length < ongoing.length) {
        settings.say(`Not cancelled, because the new replicas are needed: ${ongoing.length - needless.length}.`);
      }
      await cluster.throttle([], 0);
    } catch (error) {
      const advice = 'The throttle may still be set; the next run removes it.';
      throw new CommandError(`${cause.message}\nCleanup failed: ${(error as Error).message}\n${advice}`);
    }
  }
}

function stoppedError(reason: string): RunStopped {
  return new RunStopped(`Stopped: ${reason}\nFinished moves stay, and the same command continues from there.`);
}

/** A move is also briefly `astray` after a change, until the queried broker's metadata catches up. */
function stageOf({ of, to }: PlannedReassignment, now: ClusterProgress): 'copying' | 'electable' | 'astray' | 'done' {
  const name = partitionName(of);
  const found = now.partitions.get(name);
  if (found === undefined) return 'done';
  if (now.moving.has(name)) return 'copying';
  if (!isSameOrder(found.replicas, to)) return 'astray';
  return found.leader !== to[0] && found.inSync.includes(to[0]) ? 'electable' : 'done';
}

/** False if cancelling would shrink the ISR to below the minimum. */
function mayCancel({ of }: PlannedReassignment, { partitions }: ClusterProgress): boolean {
  const { inSync } = partitions.get(partitionName(of))!;
  return inSync.filter((id) => of.replicas.includes(id)).length >= Math.min(of.minInSync, inSync.length);
}
