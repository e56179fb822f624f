import type { NodeId } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { repeat } from '../../base/repeat.ts';
import type { Slices } from '../../base/slices.ts';
import { type GroupPosition, type GroupPositions, type LagReport, lagAt } from '../../metrics/lag.ts';
import { positionsPerRequest, type ReadPosition, type UnreadInfo } from '../../protocol/unread-times.ts';
import type { UnreadResponse } from './local-unread.ts';

/** A group whose positions are read only if there is room for them. */
export interface MonitoredGroup extends Omit<GroupPositions, 'partitions'> {
  readonly count: number;
  positions(): GroupPosition[];
}

export interface ConsumerLagFinderOptions {
  readonly clock: Clock;
  readonly slices: Slices;
  readonly maxPositions: number;
  groups(): Iterable<MonitoredGroup>;
  /** Negative: the partition has no leader, or does not exist. */
  leaderOf(position: ReadPosition): NodeId;
  ask(
    leader: NodeId,
    positions: readonly ReadPosition[],
    onResponse: (responses: readonly UnreadResponse[]) => void,
  ): void;
}

/** Leaders that do not respond within this time are omitted. */
export const leaderWaitMs = 5000;
/** A report is cached for this long, so that many scrapers cost no more than one. */
export const reportLifeMs = 1000;

/** Each sample repeats the id of its group, so groups with longer ids are left out. */
export const longestGroupId = 500;

interface GatheredPositions {
  readonly groups: readonly GroupPositions[];
  readonly byLeader: ReadonlyMap<NodeId, readonly GroupPosition[]>;
  readonly leftOut: number;
}

/** Computes the consumer lag of the groups that one shard coordinates, on demand. */
export class ConsumerLagFinder {
  private readonly options: ConsumerLagFinderOptions;
  private waiting: ((report: LagReport) => void)[] = [];
  private last: { readonly report: LagReport; readonly atMs: number } | undefined;

  constructor(options: ConsumerLagFinderOptions) {
    this.options = options;
  }

  find(done: (report: LagReport) => void): void {
    const { clock, slices } = this.options;
    if (this.last !== undefined && clock.monotonicMs() - this.last.atMs < reportLifeMs) done(this.last.report);
    else if (this.waiting.push(done) === 1) slices.run(this.gather(), (gathered) => this.askLeaders(gathered));
  }

  /**
   * A group that exceeds the limit is omitted entirely, so that no total is understated. A group without positions
   * counts as one position.
   */
  private *gather(): Generator<void, GatheredPositions> {
    const groups: GroupPositions[] = [];
    const byLeader = new Map<NodeId, GroupPosition[]>();
    let room = this.options.maxPositions;
    let leftOut = 0;
    for (const { count, positions, ...group } of this.options.groups()) {
      if (Math.max(1, count) > room || group.group.length > longestGroupId) leftOut += count;
      else {
        room -= Math.max(1, count);
        const partitions = positions();
        groups.push({ ...group, partitions });
        for (const position of partitions) {
          const leader = this.options.leaderOf(position);
          if (leader >= 0 && byLeader.get(leader)?.push(position) === undefined) byLeader.set(leader, [position]);
          yield;
        }
      }
      yield;
    }
    return { groups, byLeader, leftOut };
  }

  private askLeaders(gathered: GatheredPositions): void {
    const { clock, ask } = this.options;
    const found = new Map<GroupPosition, UnreadInfo>();
    let left = gathered.byLeader.size;
    const end = (): void => {
      left = 0;
      timer.cancel();
      this.report(gathered, found);
    };
    const timer = clock.schedule(leaderWaitMs, end);
    if (left === 0) end();
    for (const [leader, positions] of gathered.byLeader) {
      let from = 0;
      repeat((again) => {
        const some = positions.slice(from, from + positionsPerRequest);
        from += some.length;
        ask(leader, some, (responses) => {
          if (left === 0) return;
          for (const [at, response] of responses.entries())
            if (typeof response !== 'number') found.set(some[at]!, response);
          if (from < positions.length) again();
          else if (--left === 0) end();
        });
      });
    }
  }

  private report({ groups, leftOut }: GatheredPositions, found: ReadonlyMap<GroupPosition, UnreadInfo>): void {
    const { clock } = this.options;
    const wallMs = clock.wallMs();
    const lags = groups.map((group) => ({
      ...group,
      partitions: group.partitions.map((position) => lagAt(position, found.get(position), wallMs)),
    }));
    const report = { groups: lags, leftOut };
    this.last = { report, atMs: clock.monotonicMs() };
    const { waiting } = this;
    this.waiting = [];
    for (const done of waiting) done(report);
  }
}
