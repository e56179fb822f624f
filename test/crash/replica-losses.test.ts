/** Brokers are killed permanently, one at a time, while producers use acks=all. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { createTopic, readAll } from '../support/clients/calls.ts';
import type { LoadProducer } from '../support/clients/load-producer.ts';
import { retryingProducer } from '../support/clients/loads.ts';
import { viewTopic } from '../support/clients/view-topic.ts';
import { ClusterNode, freeNodePorts, reached, startAll } from '../support/nodes/cluster.ts';
import { until } from '../support/nodes/until.ts';

/** Every broker leads one partition and follows another, so the kill order does not matter. */
const replicas = [
  [11, 12, 13],
  [12, 13, 11],
  [13, 11, 12],
];
/** This topic acknowledges writes with a single in-sync replica. */
const open = 'open';
/** This topic requires two in-sync replicas. */
const careful = 'careful';

/**
 * Slow brokers never time out here, or the only in-sync replica could be killed. Dead ones are detected by their closed
 * connections.
 */
const properties = { 'broker.session.timeout.ms': '600000', 'replica.lag.time.max.ms': '600000' };

/** Starts three dedicated controllers and three brokers. */
async function startBrokers(t: TestContext): Promise<ClusterNode[]> {
  const voters = await freeNodePorts(3);
  const places = await freeNodePorts(3, 11);
  const brokers = places.map((place) => new ClusterNode(place, voters, { roles: 'broker', properties }));
  const controllers = voters.map((place) => new ClusterNode(place, voters, { roles: 'controller', properties }));
  await startAll(t, [...controllers, ...brokers]);
  for (const broker of brokers) for (const controller of controllers) await reached(controller, broker);
  return brokers;
}

/** A producer for each partition. */
function load(t: TestContext, brokers: readonly ClusterNode[], topic: string): LoadProducer[] {
  const producers = replicas.map((_, partition) => retryingProducer(brokers, topic, partition));
  t.after(async () => {
    for (const producer of producers) await producer.abandon();
  });
  for (const producer of producers) producer.start();
  return producers;
}

async function awaitMore(producers: readonly LoadProducer[]): Promise<void> {
  const wanted = producers.map(({ acknowledged }) => acknowledged.length + 50);
  await until(
    () => producers.every(({ acknowledged }, at) => acknowledged.length >= wanted[at]!),
    'more is acknowledged',
  );
}

async function kill(brokers: readonly ClusterNode[], id: number): Promise<void> {
  await brokers.find(({ place }) => place.id === id)!.running.kill();
  await until(async () => {
    const partitions = [...(await viewTopic(brokers, open)), ...(await viewTopic(brokers, careful))];
    return partitions.length === 6 && partitions.every(({ leader, isr }) => leader !== id && !isr.includes(id));
  }, `${id} has left the ISRs`);
}

/** The contents of the broker's log, including uncommitted records. */
function logText({ running }: ClusterNode, topic: string, partition: number): string {
  const directory = join(running.directory, `${topic}-${partition}`);
  const segments = readdirSync(directory).filter((name) => name.endsWith('.log'));
  return segments.map((name) => readFileSync(join(directory, name), 'latin1')).join('');
}

test('losing two of three brokers loses no acknowledged record, and min.insync.replicas is enforced', async (t) => {
  const brokers = await startBrokers(t);
  const last = brokers[0]!;
  await createTopic(last.place.port, open, replicas.length, { replicas, configs: { 'min.insync.replicas': '1' } });
  await createTopic(last.place.port, careful, replicas.length, { replicas, configs: { 'min.insync.replicas': '2' } });
  const openLoad = load(t, brokers, open);
  const carefulLoad = load(t, brokers, careful);
  await awaitMore([...openLoad, ...carefulLoad]);
  await kill(brokers, 12);
  await awaitMore([...openLoad, ...carefulLoad]);
  await kill(brokers, 13);
  await awaitMore(openLoad);

  for (const producer of carefulLoad) {
    await until(() => producer.lastErrorCode === errorCode.NOT_ENOUGH_REPLICAS, 'one is not enough');
  }
  for (const producer of [...openLoad, ...carefulLoad]) await producer.abandon();
  for (const [partition, { acknowledged }] of openLoad.entries()) {
    const read = new Set((await readAll(last.place.port, open, partition)).map(String));
    assert.deepEqual(
      acknowledged.filter((value) => !read.has(value)),
      [],
    );
  }
  for (const [partition, { acknowledged }] of carefulLoad.entries()) {
    const logs = brokers.map((broker) => logText(broker, careful, partition));
    const holders = (value: string) => logs.filter((log) => log.includes(value)).length;
    assert.deepEqual(
      acknowledged.filter((value) => holders(value) < 2),
      [],
    );
    assert.deepEqual(
      acknowledged.filter((value) => !logs[0]!.includes(value)),
      [],
    );
  }
});
