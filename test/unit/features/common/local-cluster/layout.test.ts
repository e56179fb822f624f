import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterOptions } from '#cli/millrace/cluster/options.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { CommandError } from '#features/common/command-error.ts';
import {
  bootstrapServers,
  initialControllers,
  layOut,
  layoutProperties,
} from '#features/common/local-cluster/layout.ts';

test('nodes have both roles unless the cluster has dedicated controllers', () => {
  const combined = layOut({ brokers: 3, controllers: 0, basePort: 9092 });
  assert.deepEqual(
    combined.map(({ nodeId, isBroker, isController }) => [nodeId, isBroker, isController]),
    [1, 2, 3].map((id) => [id, true, true]),
  );
  assert.equal(bootstrapServers(combined), '127.0.0.1:9092,127.0.0.1:9094,127.0.0.1:9096');
  const apart = layOut({ brokers: 2, controllers: 1, basePort: 9092 });
  assert.deepEqual(
    apart.map(({ nodeId, isBroker, isController }) => [nodeId, isBroker, isController]),
    [
      [1, true, false],
      [2, true, false],
      [3, false, true],
    ],
  );
  assert.equal(bootstrapServers(apart), '127.0.0.1:9092,127.0.0.1:9094');
  const ids = new Map([[3, 'JEXY6aqzQY-32P5TStzaFg']]);
  assert.equal(initialControllers(apart, ids), '3@127.0.0.1:9097:JEXY6aqzQY-32P5TStzaFg');
});

test('every node gets a valid configuration and unique ports', () => {
  for (const shape of [
    { brokers: 1, controllers: 0, basePort: 9092 },
    { brokers: 3, controllers: 0, basePort: 20_000 },
    { brokers: 4, controllers: 3, basePort: 9092 },
  ]) {
    const nodes = layOut(shape);
    const ports = new Set<number>();
    let count = 0;
    for (const node of nodes) {
      const properties = layoutProperties(node, nodes, `/data/${node.nodeId}`);
      const config = parseBrokerConfig(new Map(Object.entries(properties)));
      assert.deepEqual(config.unknownKeys, []);
      assert.equal(config.values.number('default.replication.factor'), node.isBroker ? Math.min(3, shape.brokers) : 1);
      for (const { port } of [...config.listeners, config.metricsListener!]) {
        ports.add(port);
        count += 1;
      }
    }
    assert.equal(ports.size, count);
  }
});

test('the flags become options, and a property needs a value', () => {
  assert.deepEqual(clusterOptions({ nodes: 5, override: ['num.partitions=3'], clean: true }, '/d'), {
    directory: '/d',
    clean: true,
    overrides: [['num.partitions', '3']],
    asked: { brokers: 5 },
  });
  assert.throws(() => clusterOptions({ override: ['x'] }, '/d'), CommandError);
});
