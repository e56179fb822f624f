/** Group benchmarks: offset commits per second, and the time until a large group is stable. */

import { runOnEachBroker } from './brokers.ts';
import { cpuSeconds } from './harness/cluster/process-stats.ts';
import { stableAfterMs } from './load/classic-members.ts';
import { balancedAfterMs } from './load/consumer-members.ts';
import { commitFrames, waitForCoordinators } from './load/group-client.ts';
import { runClient } from './load/run-client.ts';
import { createTopic, deleteTopic } from './load/topics.ts';
import type { Options } from './options.ts';
import type { Progress } from './progress.ts';
import type { Figures, Measured } from './report.ts';
import type { Target } from './target.ts';

const connections = 4;
const inFlight = 5;
/** Enough groups to spread the load across the partitions of the offsets topic, and thus across threads. */
const groups = Array.from({ length: 32 }, (_, index) => `bench-${index}`);

/** Groups that are not measured. There are enough of them for every partition of the offsets topic. */
const probes = Array.from({ length: 500 }, (_, index) => `probe-${index}`);

/** Members that join at the same time, in groups of the same size. */
export const groupLoads = {
  group: { protocol: 'classic', groups: 1, members: 50 },
  'group-200': { protocol: 'classic', groups: 1, members: 200 },
  'group-200-consumer': { protocol: 'consumer', groups: 1, members: 200 },
  'groups-10000': { protocol: 'classic', groups: 500, members: 20 },
  'groups-10000-consumer': { protocol: 'consumer', groups: 500, members: 20 },
} as const;

export function runCommits(options: Options, progress: Progress): Promise<Measured> {
  const round = async (target: Target, number: number): Promise<Figures> => {
    const topic = await createTopic(target.port, `commits${number}`, 1);
    await waitForCoordinators(target.port, topic, groups);
    const result = await runClient(target, await commitFrames(topic, connections, groups), {
      connections,
      threads: Math.min(options.threads, connections),
      inFlight,
      warmUpMs: options.warmUpSeconds * 1000,
      durationMs: options.seconds * 1000,
      maxBytes: Number.MAX_SAFE_INTEGER,
      acks: -1,
      gather: options.gather,
    });
    return {
      'commits/s': result.requests / result.seconds,
      'broker CPU us/commit': (result.brokerCpuSeconds / result.allRequests) * 1e6,
      'p50 us': result.latencyUs.p50,
      'p99 us': result.latencyUs.p99,
    };
  };
  return runOnEachBroker({ connections, inFlight, groups: groups.length }, {}, options, progress, round);
}

export function runGroup(workload: keyof typeof groupLoads, options: Options, progress: Progress): Promise<Measured> {
  const load = groupLoads[workload];
  // By default, both brokers wait three seconds for more members, which would hide the cost being measured.
  const properties = { 'group.initial.rebalance.delay.ms': '0' };
  const members = options.members ?? load.members;
  const round = async (target: Target, number: number): Promise<Figures> => {
    const { port, pid } = target;
    const topic = await createTopic(port, `${workload}${number}`, members);
    const names = Array.from({ length: load.groups }, (_, index) => `${workload}-${number}-${index}`);
    await waitForCoordinators(port, topic, probes);
    const before = cpuSeconds(pid);
    const isClassic = load.protocol === 'classic';
    const stableMs = isClassic
      ? await stableAfterMs(port, names, members)
      : await balancedAfterMs(port, topic, names, members);
    const cpuMs = (cpuSeconds(pid) - before) * 1000;
    await deleteTopic(port, topic);
    // The first figure decides when the warm-up is steady. With the consumer protocol, the elapsed time only reflects
    // the heartbeat interval, so CPU time comes first.
    const [time, cpu] = [{ 'stable after ms': stableMs }, { 'broker CPU ms': cpuMs }];
    return isClassic ? { ...time, ...cpu } : { ...cpu, ...time };
  };
  return runOnEachBroker({ ...load, members, properties }, properties, options, progress, round);
}
