/** The soak test scenario: tasks at a steady rate, periodic restarts, and samples of everything that could grow. */

import { apiKey } from '#engine/protocol/api-table.ts';
import { spread } from '../harness/results/figures.ts';
import { classicGroup, consumerGroup, shareGroup, streamsGroup } from './group-tasks.ts';
import * as records from './record-tasks.ts';
import { expectNoError, type PartitionLocation, RetriableFailure, SoakClient } from './soak-client.ts';
import { lastingNode, nodeIds, type SoakEnvironment } from './soak-environment.ts';

/** Each task with its interval in beats. */
const tasks: Readonly<Record<string, readonly [number, (visitor: SoakClient, turn: number) => Promise<void>]>> = {
  producer: [4, records.idempotentProducer],
  durable: [1, records.durableProducer],
  transaction: [4, records.transaction],
  compaction: [4, records.compaction],
  delayed: [6, records.delayedRecord],
  tier: [6, records.tier],
  topic: [30, records.temporaryTopic],
  classic: [6, classicGroup],
  consumer: [6, consumerGroup],
  streams: [10, streamsGroup],
  share: [10, shareGroup],
};
const sampleBeats = 10;
const restartBeats = 300;
const steadyWritesPerBeat = 4;

export interface Tally {
  done: number;
  failed: number;
  lastSetback: string;
}

export interface Timeline {
  readonly beatMs: number;
  readonly samples: { readonly atMs: number; readonly values: Readonly<Record<string, number>> }[];
  readonly restartsAtMs: number[];
  /** Keyed by task name. */
  readonly tallies: Record<string, Tally>;
}

export class Soak {
  readonly timeline: Timeline;
  private readonly stage: SoakEnvironment;
  private startedMs = 0;
  private endMs = 0;
  private writeTimesMs: number[] = [];

  constructor(stage: SoakEnvironment) {
    this.stage = stage;
    this.timeline = { beatMs: stage.beatMs, samples: [], restartsAtMs: [], tallies: {} };
  }

  /** `sampled` is called after each sample. */
  async run(forMs: number, sampled: () => void = () => {}): Promise<void> {
    const { stage } = this;
    await using steady = await SoakClient.arrive(stage, 'steady');
    for (const [name, spec] of Object.entries(records.lastingTopics(stage.beatMs))) {
      await steady.until(`topic ${name}`, () => this.attempt('setup', () => records.createTopic(steady, name, spec)));
    }
    delete this.timeline.tallies.setup;
    this.startedMs = stage.monotonicMs();
    this.endMs = this.startedMs + forMs;
    const visits = Object.entries(tasks).map(([name, [beats, chore]]) =>
      this.repeat(name, beats, async (turn) => {
        await using visitor = await SoakClient.arrive(stage, `${name}-${turn}`);
        await chore(visitor, turn);
      }),
    );
    await Promise.all([
      ...visits,
      this.writeSteadily(steady),
      this.repeat('restart', restartBeats, (turn) => this.restart(turn)),
      this.repeat('sample', sampleBeats, () => this.sample().then(sampled)),
    ]);
  }

  /** Missed runs are skipped rather than caught up. */
  private async repeat(name: string, beats: number, act: (turn: number) => Promise<void>): Promise<void> {
    const { stage } = this;
    const gapMs = beats * stage.beatMs;
    for (let turn = 0, dueMs = this.startedMs + gapMs / 2; dueMs < this.endMs; turn++) {
      await stage.sleep(dueMs - stage.monotonicMs());
      await this.attempt(name, () => act(turn));
      dueMs = Math.max(dueMs + gapMs, stage.monotonicMs());
    }
  }

  /** Returns true on success. */
  private async attempt(name: string, act: () => Promise<void>): Promise<true | undefined> {
    this.timeline.tallies[name] ??= { done: 0, failed: 0, lastSetback: '' };
    const tally = this.timeline.tallies[name];
    try {
      await act();
      tally.done++;
      return true;
    } catch (error) {
      if (!(error instanceof RetriableFailure)) throw error;
      tally.failed++;
      tally.lastSetback = error.message;
      return undefined;
    }
  }

  /** One client keeps its connections, and its writes are timed. */
  private writeSteadily(visitor: SoakClient): Promise<void> {
    const places = new Map<number, PartitionLocation>();
    return this.repeat('steady', 1 / steadyWritesPerBeat, async (turn) => {
      const partition = turn % nodeIds.length;
      const place = places.get(partition) ?? (await visitor.place('events', partition));
      // If the write fails, the leader is looked up again.
      places.delete(partition);
      const sentMs = this.stage.monotonicMs();
      await records.write(visitor, place, [{}, {}, {}, {}, {}]);
      this.writeTimesMs.push(this.stage.monotonicMs() - sentMs);
      places.set(partition, place);
    });
  }

  /** Restarts nodes 2 and 3 in turn, alternating between a clean shutdown and a kill for each. */
  private restart(turn: number): Promise<void> {
    this.timeline.restartsAtMs.push(this.stage.monotonicMs() - this.startedMs);
    return this.stage.restart(2 + (turn % 2), turn % 4 >= 2);
  }

  private async sample(): Promise<void> {
    await using visitor = await SoakClient.arrive(this.stage, 'sampler');
    const timesMs = this.writeTimesMs;
    this.writeTimesMs = [];
    if (timesMs.length === 0) throw new RetriableFailure('no write was acknowledged since the last sample');
    const values = {
      ...this.stage.gauges(),
      'write, median, ms': spread(timesMs).median,
      'write, slowest, ms': Math.max(...timesMs),
      ...(await topicSizes(visitor)),
      ...(await counts(visitor)),
    };
    this.timeline.samples.push({ atMs: this.stage.monotonicMs() - this.startedMs, values });
  }
}

async function topicSizes(visitor: SoakClient): Promise<Record<string, number>> {
  const { results } = await visitor.ask(lastingNode, apiKey.DescribeLogDirs, 4, { topics: null });
  const sizes: Record<string, number> = {};
  for (const { name, partitions } of results.flatMap(({ topics }) => topics)) {
    const series = `${name.startsWith('__') || name === 'table' ? name : 'other topics'}, KB`;
    for (const { partitionSize } of partitions) sizes[series] = (sizes[series] ?? 0) + Number(partitionSize) / 1000;
  }
  return sizes;
}

async function counts(visitor: SoakClient): Promise<Record<string, number>> {
  const found = { groups: 0, 'transactional ids': 0, producers: 0 };
  for (const node of nodeIds) {
    found.groups += (await visitor.ask(node, apiKey.ListGroups, 5, {})).groups.length;
    found['transactional ids'] += (await visitor.ask(node, apiKey.ListTransactions, 0, {})).transactionStates.length;
  }
  for (const name of ['events', 'table']) {
    const { leader } = await visitor.place(name);
    const { topics } = await visitor.ask(leader, apiKey.DescribeProducers, 0, {
      topics: [{ name, partitionIndexes: [0] }],
    });
    const partition = topics[0]?.partitions[0];
    expectNoError('DescribeProducers', partition?.errorCode);
    found.producers += partition.activeProducers.length;
  }
  return found;
}
