/** The usual setups of a LoadProducer. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { ClientConnection } from '#client/connection.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { ClusterNode } from '../nodes/cluster.ts';
import { until } from '../nodes/until.ts';
import type { SeededRandom } from '../samples/seeded-random.ts';
import { LoadProducer, type LoadProducerOptions } from './load-producer.ts';
import { fetchMessage, recordsIn, versions } from './messages.ts';
import { TestConnection } from './test-connection.ts';
import { viewTopic } from './view-topic.ts';

/** Pipelines batches to a single node, until that is killed or gives up leadership at its shutdown. */
export function pipeliningProducer(
  port: number,
  options: Pick<LoadProducerOptions, 'name' | 'topic' | 'partitions' | 'delivery' | 'inFlight' | 'recordBytes'>,
): LoadProducer {
  const isRetriable = (code: number) => code === errorCode.NOT_LEADER_OR_FOLLOWER;
  return new LoadProducer({ ...options, connect: () => TestConnection.connect(port), isRetriable });
}

/** Sends single records to the partition's current leader, and retries after any error, which can create duplicates. */
export function retryingProducer(nodes: readonly ClusterNode[], topic: string, partition = 0): LoadProducer {
  return new LoadProducer({
    name: `${topic}-${partition}`,
    topic,
    partitions: [partition],
    async connect() {
      const leader = (await viewTopic(nodes, topic))[partition]?.leader;
      const node = nodes.find(({ place }) => place.id === leader);
      return node?.isRunning === true ? TestConnection.connect(node.place.port) : undefined;
    },
    delivery: 'at least once',
    isRetriable: () => true,
    timeoutMs: 2000,
  });
}

const idempotentRetries: ReadonlySet<number> = new Set([
  errorCode.REQUEST_TIMED_OUT,
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);

/** Starts `producerCount` idempotent producers for each partition. They end with the test, even if that fails. */
export function startIdempotentLoad(
  t: TestContext,
  port: number,
  topic: string,
  partitionCount: number,
  producerCount: number,
) {
  const start = (partition: number, number: number): LoadProducer => {
    let batchCount = 0;
    const producer = new LoadProducer({
      name: `${partition}/${number}`,
      topic,
      partitions: [partition],
      connect: () => TestConnection.connect(port),
      delivery: 'exactly once',
      isRetriable: (code) => idempotentRetries.has(code),
      recordBytes: () => new Array(1 + (batchCount++ % 3)).fill(0),
      pauseMs: 1,
    });
    t.after(() => void producer.abandon());
    producer.start();
    return producer;
  };
  const byPartition = Array.from({ length: partitionCount }, (_, partition) =>
    Array.from({ length: producerCount }, (_, number) => start(partition, number)),
  );
  const all = byPartition.flat();
  return {
    /** The acknowledged values, by partition. */
    get acknowledged(): string[][] {
      return byPartition.map((producers) => producers.flatMap(({ acknowledged }) => acknowledged));
    },
    get count(): number {
      return all.reduce((sum, { acknowledged }) => sum + acknowledged.length, 0);
    },
    get retries(): number {
      return all.reduce((sum, { interruptionCount }) => sum + interruptionCount, 0);
    },
    /** Resolves once every batch in flight has been acknowledged. */
    stop: () => Promise.all(all.map((producer) => producer.stop())),
  };
}

export interface OrderedLoadOptions {
  readonly topic: string;
  readonly partitions: readonly number[];
  readonly producing: ClientConnection;
  readonly consuming: ClientConnection;
  readonly random: SeededRandom;
}

/**
 * Runs an idempotent producer with five requests in flight, and a consumer with a fetch session, until one of the tasks
 * ends. Any error is fatal. Returns the values that each partition must have, without their padding.
 */
export async function underOrderedLoad(
  { topic, partitions, producing, consuming, random }: OrderedLoadOptions,
  ...tasks: readonly ((isStopping: () => boolean) => Promise<void>)[]
): Promise<string[]> {
  const producer = new LoadProducer({
    name: topic,
    topic,
    partitions,
    connect: async () => ({ call: producing.call.bind(producing) as TestConnection['call'], close: () => {} }),
    delivery: 'exactly once',
    isRetriable: () => false,
    inFlight: 5,
    recordBytes: () => [random.below(random.below(20) === 0 ? 400_000 : 8000)],
  });
  let [isStopping, isProducing] = [false, true];
  const produced = producer.run().finally(() => (isProducing = false));
  const begun = until(() => isStopping || producer.acknowledged.length > 0, 'the producer has begun');
  const all = [
    produced.then(assert.ifError),
    consumeInOrder(consuming, producer, () => isProducing),
    ...tasks.map((task) => begun.then(() => task(() => isStopping))),
  ];
  const stop = (): Promise<void> => {
    isStopping = true;
    return producer.stop();
  };
  await Promise.all(all.map((each) => each.finally(stop)));
  const values = producer.offsets.map((offset) => producer.valueAt(offset));
  assert.deepEqual(producer.acknowledged, values);
  return values;
}

async function consumeInOrder(connection: ClientConnection, producer: LoadProducer, isProducing: () => boolean) {
  const { topic, partitions } = producer.options;
  const offsets = new Map(partitions.map((partition) => [partition, 0]));
  const isLagging = (): boolean => [...offsets.values()].some((offset) => offset < producer.acknowledged.length);
  for (let sessionId = 0, sessionEpoch = 0; isProducing() || isLagging(); sessionEpoch++) {
    const message = { ...fetchMessage(topic, offsets, { maxWaitMs: 200 }), sessionId, sessionEpoch };
    const response: FetchResponse = await connection.call(apiKey.Fetch, versions.fetch, message);
    assert.equal(response.errorCode, 0);
    sessionId = response.sessionId;
    assert.notEqual(sessionId, 0);
    for (const { partitionIndex, errorCode: code, records } of response.responses.flatMap((one) => one.partitions)) {
      assert.equal(code, 0);
      for (const { offset, value } of recordsIn(records ?? new Uint8Array(0))) {
        const expected = offsets.get(partitionIndex)!;
        assert.deepEqual([offset, value.toString('latin1').trimEnd()], [expected, producer.valueAt(expected)]);
        offsets.set(partitionIndex, expected + 1);
      }
    }
  }
  assert.deepEqual(
    [...offsets.values()],
    partitions.map(() => producer.acknowledged.length),
  );
}
