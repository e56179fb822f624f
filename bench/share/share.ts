/** Share group benchmarks: throughput, the time from acquisition to acknowledgement, and fairness. */

import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, connect } from '#client/client.ts';
import { setShareGroupOffsets } from '#client/share-groups.ts';
import { runOnEachBroker } from '../brokers.ts';
import { cpuSeconds } from '../harness/cluster/process-stats.ts';
import { percentile } from '../harness/results/figures.ts';
import { batchOf } from '../load/batches.ts';
import type { Topic } from '../load/topic.ts';
import { createTopic, fillTopic } from '../load/topics.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Figures, Measured } from '../report.ts';
import type { Target } from '../target.ts';
import { type LoadMember, type LockLimit, withMembers } from './members.ts';

interface ShareRound {
  readonly members: readonly LoadMember[];
  readonly limit: LockLimit;
  readonly options: Options;
  readonly client: Client;
  readonly topic: Topic;
  /** How many records wait in the topic. */
  readonly backlog: number;
  /** The broker's CPU time since the round began, in microseconds. */
  readonly cpuUs: () => number;
}

interface ShareLoad extends LockLimit {
  readonly members: number;
  /** The size of the backlog at the start of a round. `--max-gb` may lower it. */
  readonly backlogGb: number;
  readonly measure: (round: ShareRound) => Promise<Figures>;
}

/** All members read one partition, because that is what sets share groups apart from consumer groups. */
export const shareLoads = {
  share: { members: 4, maxRecords: 500, isStrict: false, backlogGb: 1, measure: drain },
  'share-10': { members: 32, maxRecords: 10, isStrict: true, backlogGb: 0.3, measure: drain },
  'share-latency': { members: 8, maxRecords: 4, isStrict: true, backlogGb: 0.1, measure: lockAndAccept },
  'share-1000': { members: 1000, maxRecords: 10, isStrict: true, backlogGb: 0.3, measure: drain },
  'share-1000-waiting': { members: 1000, maxRecords: 1, isStrict: true, backlogGb: 0, measure: waitForWork },
} as const satisfies Record<string, ShareLoad>;

const shape = { recordBytes: 100, batchBytes: 16 * 1024 };
const properties = { 'group.share.max.size': '1000' };

export function runShare(workload: keyof typeof shareLoads, options: Options, progress: Progress): Promise<Measured> {
  const { measure, backlogGb, members: usualCount, ...limit } = shareLoads[workload];
  const count = options.members ?? usualCount;
  const filled = new Map<Target, { readonly topic: Topic; readonly backlog: number }>();
  const round = async (target: Target, number: number): Promise<Figures> => {
    const { port, pid } = target;
    // Each round is a new group that reads the same records.
    const { topic, backlog } = filled.get(target) ?? (await fill(port, Math.min(backlogGb, options.maxGb)));
    filled.set(target, { topic, backlog });
    await using client = await connect({ bootstrap: `127.0.0.1:${port}`, clientId: 'bench' });
    const group = `${workload}${number}`;
    const start = { topic: topic.name, partition: 0, at: backlog > 0 ? 'earliest' : 'latest' } as const;
    await setShareGroupOffsets(client, group, await client.admin.offsets([start]));
    return await withMembers({ port, group, topic, count }, async (members) => {
      // The first fetches open the sessions and load the state of the partition.
      const opened = await Promise.all(members.map((member) => member.open()));
      const left = backlog - opened.reduce((sum, records) => sum + records, 0);
      const before = cpuSeconds(pid);
      return measure({
        members,
        limit,
        options,
        client,
        topic,
        backlog: left,
        cpuUs: () => (cpuSeconds(pid) - before) * 1e6,
      });
    });
  };
  return runOnEachBroker({ members: count, ...limit, ...shape, properties }, properties, options, progress, round);
}

async function fill(port: number, gb: number): Promise<{ readonly topic: Topic; readonly backlog: number }> {
  const topic = await createTopic(port, 'queue', 1);
  const batch = await batchOf(shape, 0);
  const batches = Math.ceil((gb * 1e9) / batch.bytes.length);
  if (batches > 0) await fillTopic(port, topic, batch, batches);
  return { topic, backlog: batches * batch.records };
}

/** Each member accepts its records with its next fetch, until the time is up or `max` records have been acquired. */
async function consume({ members, limit, options, cpuUs }: ShareRound, max: number): Promise<Figures> {
  const startMs = performance.now();
  const endMs = startMs + options.seconds * 1000;
  let [total, lastMs, longestWaitMs, starved] = [0, startMs, 0, 0];
  const work = async (member: LoadMember): Promise<void> => {
    let [own, servedMs] = [0, startMs];
    while (total < max && performance.now() < endMs) {
      const count = await member.fetch(limit);
      const nowMs = performance.now();
      // Records that arrive after the end were left over by other members, so they do not indicate fairness.
      if (count === 0 || nowMs > endMs) continue;
      longestWaitMs = Math.max(longestWaitMs, nowMs - servedMs);
      own += count;
      total += count;
      servedMs = lastMs = nowMs;
    }
    longestWaitMs = Math.max(longestWaitMs, lastMs - servedMs);
    if (own === 0) starved++;
    await member.accept();
  };
  await Promise.all(members.map(work));
  return {
    'records/s': total / ((total < max ? endMs - startMs : lastMs - startMs) / 1000),
    'broker CPU us/record': cpuUs() / total,
    'longest wait of a member ms': longestWaitMs,
    'starved members': starved,
  };
}

function drain(round: ShareRound): Promise<Figures> {
  return consume(round, round.backlog);
}

/** Records arrive one at a time at `--rate`, so almost all members are waiting at any moment. */
async function waitForWork(round: ShareRound): Promise<Figures> {
  const { client, topic, options } = round;
  await using producer = client.producer({ acks: 1 });
  const value = new Uint8Array(shape.recordBytes);
  const produce = async (): Promise<void> => {
    const startMs = performance.now();
    for (let sent = 0, ms = 0; ms < options.seconds * 1000; ms = performance.now() - startMs) {
      const due = Math.floor((ms * options.rate) / 1000) - sent;
      sent += due;
      await Promise.all([sleep(1), ...Array.from({ length: due }, () => producer.send({ topic: topic.name, value }))]);
    }
  };
  return (await Promise.all([consume(round, Number.POSITIVE_INFINITY), produce()]))[0];
}

/**
 * Members acquire `--rate` records per second and accept them immediately. Latency runs from the fetch to the
 * acknowledgement's response. A fetch that was delayed by the previous one is timed from its scheduled start.
 */
async function lockAndAccept({ members, limit, options, backlog, cpuUs }: ShareRound): Promise<Figures> {
  const total = Math.floor(Math.min(options.seconds * options.rate, backlog) / limit.maxRecords);
  const timesUs = new Float64Array(total);
  const startMs = performance.now();
  const work = async (member: LoadMember, first: number): Promise<void> => {
    let doneMs = startMs;
    for (let turn = first; turn < total; turn += members.length) {
      const dueMs = startMs + (turn * limit.maxRecords * 1000) / options.rate;
      if (doneMs < dueMs) await sleep(dueMs - doneMs);
      const fromMs = doneMs < dueMs ? performance.now() : dueMs;
      await member.fetch(limit);
      await member.accept();
      doneMs = performance.now();
      timesUs[turn] = (doneMs - fromMs) * 1000;
    }
  };
  await Promise.all(members.map(work));
  return {
    'p50 us': percentile(timesUs, 50),
    'p99 us': percentile(timesUs, 99),
    'broker CPU us/lock': cpuUs() / total,
  };
}
