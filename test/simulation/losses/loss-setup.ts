import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { drawSetup, type Setup } from '../cluster/setup.ts';
import { dataTopic } from '../workload/records.ts';

export const compactedTopic = 'compacted';
/** How long a leader that may have lost records waits for absent replicas: a third of the default, as is the brokers' session timeout. */
export const recoveryTimeoutMs = 10_000;

/** Three nodes with both roles, on fast disks and a fast network, because other seeds cover those faults. */
export function drawLossSetup(random: SeededRandom): Setup {
  const voters = [1, 2, 3];
  const snapshotEveryBytes = random.oneIn(3) ? 1 << 20 : 1_500 + random.below(3_000);
  return {
    ...drawSetup(random, false),
    voters,
    firstVoters: voters,
    observers: [],
    controllersOnly: [],
    changeVotersEveryMs: 0,
    network: { minDelayMs: 0.1, spreadDelayMs: 1 + random.below(5), joinsWrites: true },
    disk: { operationMs: 0.1, syncMs: 0.5 + random.below(5), replicaMs: 0 },
    snapshotEveryBytes,
    retentionBytes: snapshotEveryBytes * (1 + random.below(3)),
    dataPartitions: 1,
    dataSegmentBytes: (600 + random.below(1_000)) * (random.oneIn(2) ? 1 : 10),
    writesCheckpoints: true,
    losesFiles: true,
    stops: { checkpointMs: 200 + random.below(1_500), fullCheckpointEvery: 1 + random.below(4) },
    properties: new Map([
      ['replica.lag.time.max.ms', '4000'],
      ['log.initial.task.delay.ms', '0'],
      ['log.retention.check.interval.ms', '1000'],
      ['log.cleaner.backoff.ms', '1000'],
      ['log.cleaner.dedupe.buffer.size', '2097152'],
      ['millrace.unclean.recovery.timeout.ms', String(recoveryTimeoutMs)],
      ...(random.oneIn(3) ? [['millrace.partition.idle.ms', '400'] as const] : []),
    ]),
  };
}

/** The CreateTopics entries of a topic with retention by time and of a compacted one. */
export function lossTopics({ dataSegmentBytes, hasDefaultMinIsr }: Setup, brokerCount: number): object[] {
  return [dataTopic, compactedTopic].map((name) => {
    const configs = {
      ...(hasDefaultMinIsr !== true && { 'min.insync.replicas': Math.min(2, brokerCount) }),
      'internal.segment.bytes': dataSegmentBytes,
      'index.interval.bytes': 150,
      'min.cleanable.dirty.ratio': 0.1,
      'cleanup.policy': name === compactedTopic ? 'compact' : 'delete',
    };
    const entries = Object.entries(configs).map(([key, value]) => ({ name: key, value: String(value) }));
    return { name, numPartitions: 1, replicationFactor: brokerCount, assignments: [], configs: entries };
  });
}
