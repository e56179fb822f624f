import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RequiredCapacity } from '#engine/metadata/columns/required-capacity.ts';
import type { PartitionState } from '#engine/metadata/image/partition-state.ts';
import { encodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import { healthOf } from '#engine/metrics/health.ts';
import { MetadataReader } from '#engine/metrics/metadata-reader.ts';
import { brokerState } from '#engine/metrics/node-cells.ts';
import { readinessOf } from '#engine/metrics/readiness.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { metricsSource } from '../../../support/worlds/metrics-source.ts';
import { partitionState } from '../../../support/worlds/partition-state.ts';

const moment = { sharedMs: 5000, wallMs: 0 };
const random = new SeededRandom(1);
const lagging = partitionState({ leader: 2, replicas: [1, 2, 3], isr: [2, 3] });
const inSync = { ...lagging, isr: [2, 3, 1] };

const topic = (name: string) => ({
  id: randomUuid(random),
  name,
  isInternal: false,
  config: encodeTopicConfig(new Map()),
});

/** Node 1, just after its start. */
function started(...partitions: PartitionState[]) {
  const fixture = metricsSource(moment);
  const { source, writer } = fixture;
  if (partitions.length > 0) fixture.createTopic(topic('orders'), partitions);
  const update = (row: number, state: PartitionState): void => {
    const needs = new RequiredCapacity();
    needs.addTopic(topic('orders'), [state]);
    for (const segment of writer.reserve(needs)) source.metadata.addSegment(segment);
    writer.updatePartition(row, state, 1);
  };
  return { ...fixture, update, reasons: () => readinessOf(source, moment).reasons };
}

test('a started broker is healthy at once, and ready when its last replica has joined the ISR', () => {
  const { source, update, reasons } = started(lagging, inSync, lagging);
  assert.equal(healthOf(source, moment).status, 'ok');
  assert.equal(readinessOf(source, moment).status, 'unavailable');
  assert.deepEqual(reasons(), ['2 replica(s) of this broker are not in sync yet']);
  update(0, inSync);
  assert.deepEqual(reasons(), ['1 replica(s) of this broker are not in sync yet']);
  update(2, inSync);
  assert.deepEqual(readinessOf(source, moment), healthOf(source, moment));
});

test('a node without partitions is ready, as in a new cluster or after a scale-out', () => {
  assert.deepEqual(started().reasons(), []);
  assert.deepEqual(started({ ...lagging, replicas: [2, 3, 4] }).reasons(), []);
});

test("readiness ignores leaderless and reassigning partitions, and other brokers' replicas", () => {
  const cases: readonly Partial<PartitionState>[] = [
    { leader: -1, isr: [] },
    { leader: -1, isr: [2] },
    { addingReplicas: [1] },
    { addingReplicas: [3], isr: [2] },
    { removingReplicas: [1] },
    { isr: [2, 1] },
    { leader: 1, isr: [1] },
  ];
  for (const each of cases) assert.deepEqual(started({ ...lagging, ...each }).reasons(), [], JSON.stringify(each));
  assert.equal(started({ ...lagging, leader: 0, replicas: [0, 1], isr: [0] }).reasons().length, 1);
});

test('a broker that was ready stays so when a replica lags, also after a restart of the metrics thread', () => {
  const { source, node, update, reasons } = started(inSync);
  assert.deepEqual(reasons(), []);
  update(0, lagging);
  assert.deepEqual(reasons(), []);
  assert.equal(readinessOf({ ...source, reader: new MetadataReader(source.metadata, 1) }, moment).status, 'ok');
  node.set('isFenced', true);
  assert.deepEqual(reasons(), ['the controller has fenced this broker']);
  node.set('isFenced', false);
  assert.deepEqual(reasons(), []);
});

test('the ISR of the previous run does not end the wait of a broker that is still starting', () => {
  const { node, update, reasons } = started(inSync);
  node.set('brokerState', brokerState.starting);
  assert.deepEqual(reasons(), ['the node is starting']);
  update(0, lagging);
  node.set('brokerState', brokerState.running);
  assert.equal(reasons().length, 1);
});

test('a partition that cannot be read is not taken to be in sync', () => {
  const { source, writer, reasons } = started(inSync);
  // These lists fill more shared memory than the reader has received.
  const states = Array.from({ length: 40 }, (_, index) => {
    const replicas = Array.from({ length: 200 }, (_, each) => 2 + index + each);
    return partitionState({ leader: replicas[0], replicas, isr: replicas });
  });
  const needs = new RequiredCapacity();
  needs.addTopic(topic('wide'), states);
  const segments = writer.reserve(needs);
  writer.createTopic(topic('wide'), states);
  assert.match(reasons().join(), /^the state of \d+ partition\(s\) is changing$/);
  for (const segment of segments) source.metadata.addSegment(segment);
  assert.deepEqual(reasons(), []);
});
