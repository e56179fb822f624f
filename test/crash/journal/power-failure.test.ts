/** Three durable nodes on a real ext4 file system lose their page cache at the same instant, under load. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { commitOffsets, groupOffsets } from '#client/groups.ts';
import { connectPatiently, NumberedTopic, valuesOf } from '../../support/clients/numbered-topic.ts';
import { RawProducer } from '../../support/clients/raw-producer.ts';
import { TestCluster } from '../../support/nodes/cluster.ts';
import { endBoot, framesOf, journalsIn } from '../../support/nodes/journals.ts';
import { suspend } from '../../support/nodes/suspend.ts';
import { until } from '../../support/nodes/until.ts';
import { Ext4Image } from './ext4-image.ts';

const [partitionCount, journalBytes, maxFailureCount] = [48, 512 * 1024, 3];
const properties = {
  'log.flush.interval.messages': '1',
  'millrace.journal.bytes': String(journalBytes),
  'min.insync.replicas': '2',
  'transaction.state.log.num.partitions': '3',
};

/** Produces, consumes, and commits offsets and transactions until the power fails, and keeps what the clients saw. */
class Load {
  readonly records: NumberedTopic;
  readonly acknowledged = new Set<string>();
  readonly consumed = new Set<string>();
  committedOffset = 0;
  transactionCount = 0;
  private readonly name: string;
  private isPowerOff = false;

  constructor(name: string) {
    this.name = name;
    this.records = new NumberedTopic(name, partitionCount);
  }

  /** Resolves when `fail` has been called, once the load has reached `isDue`. */
  async run(client: Client, isDue: () => boolean, fail: () => Promise<void>): Promise<void> {
    const { name, records } = this;
    await client.admin.createTopic({ name, partitions: partitionCount, replicationFactor: 3 });
    await client.admin.createTopic({ name: `${name}.transactions`, partitions: 1, replicationFactor: 3 });
    const producer = client.producer();
    const reader = client.reader({ topics: [name], from: 'earliest' });
    const transactional = new RawProducer(client, name, `${name}.transactions`);
    const { producerId, producerEpoch } = await transactional.init();
    const send = async (partition: number) => {
      const value = records.valueAt(partition, records.roundCount);
      await producer.send({ topic: name, partition, value });
      this.acknowledged.add(value);
    };
    const steps = [
      async () => {
        await Promise.all(records.partitions.map(send));
        records.roundCount += 1;
      },
      async () => {
        for (const { value } of await reader.read({ maxWaitMs: 100 }))
          this.consumed.add(Buffer.from(value!).toString());
      },
      async () => {
        const offset = this.committedOffset + 1;
        await commitOffsets(client, name, [{ topic: name, partition: 0, offset, leaderEpoch: 0, metadata: null }]);
        this.committedOffset = offset;
      },
      async () => {
        assert.deepEqual(await transactional.add({ producerId, producerEpoch }, [0]), [0]);
        assert.equal(await transactional.write({ producerId, producerEpoch }, 0, this.transactionCount, 11), 0);
        assert.equal((await transactional.end({ producerId, producerEpoch }, true, 4)).errorCode, 0);
        this.transactionCount += 1;
      },
    ];
    const running = Promise.all(steps.map((step) => this.repeat(step)));
    try {
      await Promise.race([running, until(() => this.transactionCount >= 10 && this.consumed.size > 0 && isDue())]);
    } finally {
      this.isPowerOff = true;
      await fail();
      await Promise.all([producer.abort(), client.close(), reader.close()]);
    }
    await running;
  }

  async assertNothingIsLost(client: Client): Promise<void> {
    const { name, records } = this;
    await using producer = client.producer();
    const stored = new Set<string>();
    // An acknowledgement shows that the high watermark has passed all older records.
    await Promise.all(records.partitions.map((partition) => producer.send({ topic: name, partition, value: 'end' })));
    for (const partition of records.partitions) {
      const values = (await valuesOf(client, name, partition)).slice(0, -1);
      assert.deepEqual(
        values,
        values.map((_, round) => records.valueAt(partition, round)),
      );
      for (const value of values) stored.add(value);
    }
    assert.deepEqual([...this.acknowledged.union(this.consumed).difference(stored)], []);
    const [{ offset }] = await groupOffsets(client, name);
    assert.ok([0, 1].includes(offset - this.committedOffset), `${offset} follows ${this.committedOffset}`);
    // This ends the transaction that was in progress, whose commit may have been durable without a response.
    assert.equal((await new RawProducer(client, name, `${name}.transactions`).init()).errorCode, 0);
    await producer.send({ topic: `${name}.transactions`, partition: 0, value: 'end' });
    const count = (await valuesOf(client, `${name}.transactions`, 0)).indexOf('end');
    assert.ok([0, 1].includes(count - this.transactionCount), `${count} of ${this.transactionCount} transactions`);
  }

  /** Only the requests that the power failure interrupts may fail. */
  private async repeat(step: () => Promise<void>): Promise<void> {
    try {
      while (!this.isPowerOff) await step();
    } catch (error) {
      if (!this.isPowerOff) throw error;
    }
  }
}

function hasWrapped(directory: string): boolean {
  const journals = journalsIn(directory);
  return (
    journals.length > 0 &&
    journals.every((name) => framesOf(directory, name).some(({ position }) => position > journalBytes))
  );
}

test('no record, offset or transaction is lost with the page cache of a real file system', async (t) => {
  const image = await Ext4Image.mount(t);
  if (image === null) return;
  const members = [1, 2, 3].map((id) => ({
    id,
    properties: { ...properties, 'log.dirs': join(image.mountPoint, `node-${id}`) },
  }));
  const cluster = await TestCluster.start(members, t);
  const { nodes } = cluster;
  const fail = async () => {
    await Promise.all(nodes.map(({ pid }) => suspend(pid)));
    await image.copy();
    await Promise.all(nodes.map((node) => node.kill()));
  };

  // The kernel may happen to write everything back just before a copy, which then proves nothing.
  let onlyJournaled: string[] = [];
  for (let failure = 1; onlyJournaled.length === 0; failure++) {
    assert.ok(failure <= maxFailureCount, 'the segments never lacked an acknowledged record');
    const load = new Load(`failure.${failure}`);
    const isDue = () => load.records.roundCount >= 30 && nodes.every(({ directory }) => hasWrapped(directory));
    await load.run(await connectPatiently(cluster.bootstrap()), isDue, fail);
    await image.switchToCopy();
    const segments = globSync(join(image.mountPoint, '*/failure.*/*.log')).map((path) => readFileSync(path, 'latin1'));
    const inSegments = new Set(segments.join().match(/<failure[\d. -]+>/g));
    assert.ok(inSegments.size > 0);
    onlyJournaled = [...load.acknowledged.difference(inSegments)];
    t.diagnostic(
      `${load.acknowledged.size} records were acknowledged, of which ${onlyJournaled.length} are in no node's segments, ` +
        `with ${load.committedOffset} offset commits and ${load.transactionCount} transactions`,
    );
    for (const { directory } of nodes) endBoot(directory);
    await Promise.all(nodes.map((node) => node.start()));
    await using client = await connectPatiently(cluster.bootstrap());
    await load.assertNothingIsLost(client);
    for (const node of nodes) assert.doesNotMatch(node.running.output(), /a journal is unusable/);
  }
});
