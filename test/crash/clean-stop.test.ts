/** SIGTERM under load is a clean shutdown. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runningMarkerName } from '#engine/coordinator/running-marker.ts';
import { cleanShutdownFileName } from '#engine/log/files/checkpoints.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { pipeliningProducer } from '../support/clients/loads.ts';
import { readPartition } from '../support/clients/read-partition.ts';
import { TestConnection } from '../support/clients/test-connection.ts';
import { startMillrace } from '../support/nodes/millrace.ts';
import { parseOffsetCheckpoint } from '../support/samples/offset-checkpoint.ts';

const topic = 'load';
const partitions = 3;

function checkpoint(directory: string, name: string): Map<number, number> {
  const offsets = new Map<number, number>();
  const isReadable = parseOffsetCheckpoint(readFileSync(join(directory, name)), (of, partition, offset) => {
    if (of === topic) offsets.set(partition, offset);
  });
  assert.ok(isReadable);
  return offsets;
}

test('SIGTERM under load loses no acknowledged record, and the checkpoints match the log ends', async (t) => {
  const node = await startMillrace({}, t);
  const setUp = await TestConnection.connect(node.port);
  const request = { topics: [{ name: topic, numPartitions: partitions, replicationFactor: 1 }], timeoutMs: 30_000 };
  await setUp.call(apiKey.CreateTopics, 7, request);
  setUp.close();
  const producers = Array.from({ length: partitions }, (_, partition) => {
    const batches = { delivery: 'exactly once', inFlight: 5, recordBytes: () => [200, 200, 200] } as const;
    return pipeliningProducer(node.port, { name: `p${partition}`, topic, partitions: [partition], ...batches });
  });
  for (let round = 0; round < 3; round++) {
    let left = 300;
    const acknowledged = (): void => {
      left -= 1;
      if (left === 0) process.kill(node.pid, 'SIGTERM');
    };
    await Promise.all(producers.map((producer) => producer.run(acknowledged)));
    const { code } = await node.ended;
    assert.equal(code, 0, node.output());
    assert.ok(existsSync(join(node.directory, cleanShutdownFileName)));
    assert.ok(!existsSync(join(node.directory, runningMarkerName)));
    const recoveryPoints = checkpoint(node.directory, 'recovery-point-offset-checkpoint');
    const highWatermarks = checkpoint(node.directory, 'replication-offset-checkpoint');
    await node.restart();
    assert.ok(!existsSync(join(node.directory, cleanShutdownFileName)));
    const client = await TestConnection.connect(node.port);
    for (const [partition, producer] of producers.entries()) {
      const records = await readPartition(client, topic, partition);
      assert.equal(highWatermarks.get(partition), records.length);
      // A recovery point lies within its segment, so it may be one below the log end offset.
      assert.ok(recoveryPoints.get(partition)! >= records.length - 1, `${recoveryPoints.get(partition)}`);
      assert.equal(new Set(records.map(({ value }) => value)).size, records.length);
      assert.deepEqual(
        producer.offsets.map((offset) => records[offset].value.trimEnd()),
        producer.acknowledged,
      );
    }
    client.close();
  }
  await Promise.all(producers.map((producer) => producer.settle()));
  await node.stop();
});
