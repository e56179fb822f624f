import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { DifferentialCase } from './differential-cases.ts';

/** Requests with several errors, only one of which is reported. None of them changes any state. */

type Faults = Readonly<Record<string, object>>;

/** Every pair of a name and a fault. */
function pairs(names: readonly string[], faults: Faults, ask: (name: string, fault: object) => object) {
  return names.flatMap((name) =>
    Object.entries(faults).map(([label, fault]) => ({ label: `${label} of "${name}"`, message: ask(name, fault) })),
  );
}

const set = 0;
const remove = 1;
const append = 2;
const change = (name: string, configOperation: number, value: string | null) => ({ name, configOperation, value });
/** Unknown operations are left out, because they make Apache Kafka's controller resign. */
const changes = {
  'a good value': change('retention.ms', set, '5'),
  'a non-numeric value': change('retention.ms', set, 'x'),
  'a value out of range': change('min.insync.replicas', set, '0'),
  'an unknown key': change('nope', set, '1'),
  'no value': change('retention.ms', set, null),
  'DELETE of an unknown key': change('nope', remove, null),
  'APPEND to a numeric config': change('retention.ms', append, '5'),
  'APPEND of an invalid value': change('cleanup.policy', append, 'x'),
};
const values = Object.fromEntries(
  Object.entries(changes).map(([label, { name, value }]) => [label, { name, value }] as const),
);
const resourcesOf = (resourceType: number) => (resourceName: string, config: object) => ({
  resources: [{ resourceType, resourceName, configs: [config] }],
  validateOnly: true,
});
const configurations = [
  { type: 2, names: ['a', 'nope', 'bad name', ''] },
  { type: 4, names: ['1', '', '2', 'x'] },
  { type: 8, names: ['1', '2'] },
  { type: 16, names: ['m', ''] },
  { type: 32, names: ['g', ''] },
  { type: 99, names: ['a'] },
].flatMap(({ type, names }): DifferentialCase[] => [
  ...pairs(names, changes, resourcesOf(type)).map(({ label, message }) => ({
    label: `${label}, type ${type}`,
    key: apiKey.IncrementalAlterConfigs,
    version: 1,
    message,
  })),
  ...pairs(names, values, resourcesOf(type)).map(({ label, message }) => ({
    label: `${label}, type ${type}`,
    key: apiKey.AlterConfigs,
    version: 2,
    message,
  })),
]);

const badConfig = { configs: [{ name: 'retention.ms', value: 'x' }] };
const noBrokers = { numPartitions: -1, assignments: [{ partitionIndex: 0, brokerIds: [9] }] };
const creations = {
  'a bad config': badConfig,
  'a config without a value': { configs: [{ name: 'retention.ms', value: null }] },
  'no replicas': { replicationFactor: 0 },
  'too many replicas': { replicationFactor: 9 },
  'no partitions': { numPartitions: 0 },
  'neither partitions nor replicas': { numPartitions: 0, replicationFactor: 0 },
  'a bad config and no replicas': { ...badConfig, replicationFactor: 0 },
  'a bad config and no partitions': { ...badConfig, numPartitions: 0 },
  'unknown brokers': { ...noBrokers, replicationFactor: -1 },
  'unknown brokers and a replication factor': noBrokers,
  'unknown brokers and a bad config': { ...noBrokers, ...badConfig },
};
const topics = pairs(['new', 'a', 'bad name', '', '__cluster_metadata'], creations, (name, wanted) => ({
  topics: [{ name, numPartitions: 1, replicationFactor: 1, ...wanted }],
  timeoutMs: 30_000,
  validateOnly: true,
})).map(({ label, message }) => ({ label, key: apiKey.CreateTopics, version: 7, message }));

const additions = {
  'the same partition count, and unknown brokers': { count: 3, assignments: [{ brokerIds: [9] }] },
  'fewer partitions, and unknown brokers': { count: 1, assignments: [{ brokerIds: [9] }] },
  'no partitions, and an empty assignment': { count: 0, assignments: [{ brokerIds: [] }] },
  'more partitions, and a broker twice': { count: 4, assignments: [{ brokerIds: [1, 1] }] },
  'more partitions, and too few brokers': { count: 5, assignments: [{ brokerIds: [9] }] },
};
const partitions = pairs(['a', 'nope', 'bad name'], additions, (name, wanted) => ({
  topics: [{ name, ...wanted }],
  timeoutMs: 30_000,
  validateOnly: true,
})).map(({ label, message }) => ({ label, key: apiKey.CreatePartitions, version: 3, message }));

const moves = {
  'an unknown partition with no replicas': { partitionIndex: 9, replicas: [] },
  'an unknown partition to unknown brokers': { partitionIndex: 9, replicas: [9] },
  'cancellation for an unknown partition': { partitionIndex: 9, replicas: null },
  'a duplicate unknown broker': { partitionIndex: 0, replicas: [9, 9] },
  'cancellation without a reassignment': { partitionIndex: 0, replicas: null },
};
const reassignments = pairs(['a', 'nope', 'bad name'], moves, (name, wanted) => ({
  timeoutMs: 30_000,
  allowReplicationFactorChange: false,
  topics: [{ name, partitions: [wanted] }],
})).map(({ label, message }) => ({ label, key: apiKey.AlterPartitionReassignments, version: 1, message }));

export const severalFaults: readonly DifferentialCase[] = [
  ...configurations,
  ...topics,
  ...partitions,
  ...reassignments,
];
