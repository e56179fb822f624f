import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BrokerListeners } from '#engine/coordinator/broker-listeners.ts';
import { ShardFailures } from '#engine/coordinator/shard-failures.ts';
import { ShardThreads, type ShardThreadsOptions } from '#engine/coordinator/shard-threads.ts';
import { SharedMetadataWriter } from '#engine/metadata/columns/shared-metadata.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { ConnectionCounts } from '#engine/net/connection-counts.ts';
import type { ShardCommand, ShardTask } from '#engine/shard/shard-task.ts';
import { until } from '../../../support/nodes/until.ts';
import { MemoryLogger } from '../../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../../support/worlds/stepped-clock.ts';

/** Stands in for a shard's thread. `received` has the kinds of its commands. */
interface FakeThread {
  readonly task: ShardTask;
  readonly received: string[];
  die(error: Error): void;
}

const lastStop = { metadataOffset: 5, isOutdated: true };

function twoShards() {
  const properties = new Map([...builtInProperties(), ['node.id', '1']]);
  const config = parseBrokerConfig(properties);
  const logger = new MemoryLogger();
  const shared = new SharedMetadataWriter({ rowsPerSegment: 64, bytesSegmentBytes: 65536, topicBuckets: 16 }, 2);
  const limits = { shards: 2, deathsAllowed: 1, stuckAfterMs: 60_000 };
  const failures = new ShardFailures({ ...limits, clock: new SteppedClock(), logger, config: config.values });
  const threads: FakeThread[] = [];
  const run = (task: ShardTask) =>
    new Promise((_resolve, die) => {
      const received: string[] = [];
      task.port.on('message', ({ kind }: ShardCommand) => received.push(kind));
      threads.push({ task, received, die });
    });
  const acknowledged: number[] = [];
  const shards = new ShardThreads({
    node: { config, properties, logger, logLevels: {}, fatal: assert.fail },
    shards: 2,
    threads: { run, threads: [], destroy: async () => {} },
    failures,
    directories: [],
    journals: [],
    stores: {},
    placement: shared.placement,
    certificates: () => [],
    storeWarnings: () => [],
    metadata: () => shared.describe(),
    clusterId: () => 'test',
    lastStop: () => lastStop,
    directoryIds: () => [],
    restarted: () => {},
    deltaApplied: (_shard: number, imageOffset: number) => acknowledged.push(imageOffset),
  } as unknown as ShardThreadsOptions);
  return { shards, threads, failures, acknowledged };
}

test('a restarted shard gets no connections, requests or logs before it has applied the full image', async (t) => {
  t.mock.method(BrokerListeners.prototype, 'start', async () => {});
  const listening = t.mock.method(BrokerListeners.prototype, 'attach', () => {}).mock;
  const { shards, threads, failures, acknowledged } = twoShards();
  t.after(() => shards.close().then(() => failures.close()));
  const starting = shards.start();
  for (const { task } of threads) task.port.postMessage({ kind: 'ready', threadId: 1 });
  await starting;
  await shards.listen();
  t.mock.method(ConnectionCounts, 'of', (_counts: SharedArrayBuffer, shard: number) => (shard === 0 ? 9 : 0));
  t.mock.method(ConnectionCounts, 'move', () => {});
  threads[1].die(new Error('a crash'));
  await until(() => threads.length === 3, 'the shard is restarted');
  const [peer, , successor] = threads;
  const passConnection = async (): Promise<FakeThread> => {
    for (const { received } of threads) received.push('before');
    const socket = new ArrayBuffer(0);
    peer.task.port.postMessage({ kind: 'pass', socket, address: '127.0.0.1', listener: 'PLAINTEXT' });
    const receiver = () =>
      threads.find(({ received }) => received.lastIndexOf('receive') > received.lastIndexOf('before'));
    await until(() => receiver() !== undefined, 'the connection is passed on');
    return receiver()!;
  };
  const attachment = () => [peer.received.includes('renewLink'), successor.received.includes('recover')];

  // A delta that was published while the thread started has neither the features nor the ACLs.
  successor.task.port.postMessage({ kind: 'ready', threadId: 2 });
  successor.task.port.postMessage({ kind: 'deltaApplied', imageOffset: 7, isFull: false });
  await until(() => failures.threadIds[1] === 2, 'the successor is ready');
  assert.equal((await passConnection()) === peer, true);
  assert.deepEqual([attachment(), listening.callCount(), acknowledged], [[false, false], 0, []]);

  successor.task.port.postMessage({ kind: 'deltaApplied', imageOffset: 7, isFull: true });
  await until(() => attachment().every(Boolean), 'the successor is attached');
  assert.equal((await passConnection()) === successor, true);
  assert.deepEqual([listening.callCount(), acknowledged], [1, [7]]);
  assert.deepEqual([peer.task.start.isRestarted, successor.task.start.isRestarted], [false, true]);
  // The image opens the logs of the coordinators, whose comparison depends on the last stop.
  assert.deepEqual([peer.task.start.lastStop, successor.task.start.lastStop], [undefined, lastStop]);
});
