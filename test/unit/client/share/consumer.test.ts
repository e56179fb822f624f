/** A share consumer against scripted brokers, with leader changes, lost sessions, gaps and corruption. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { connect } from '#client/client.ts';
import type { ShareConsumerSettings } from '#client/share/consumer.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ShareFetchRequest } from '#engine/protocol/generated/share-fetch-request.js';
import type { ShareGroupHeartbeatRequest } from '#engine/protocol/generated/share-group-heartbeat-request.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { ScriptedBroker, type ScriptedRequest } from '../../../support/clients/scripted-broker.ts';
import { until, waitTimeoutMs } from '../../../support/nodes/until.ts';

const topicId = 'AAAAAAAAAAAAAAAAAAAABw';
const withRetries = { maxWaitMs: waitTimeoutMs };

/** Two nodes, and the topic `jobs`. Node 0 is the coordinator. */
class Fixture {
  nodes: ScriptedBroker[] = [];
  /** By partition. */
  leaders: number[] = [];
  /** The responses to the next fetches, for each node's first partition. Later fetches return no records. */
  readonly fetches: object[] = [];
  readonly heartbeats: object[] = [];
  acknowledgeErrorCode = 0;

  /** Formats each session-opening fetch and each acknowledging request as `epoch: first-last=types …`. */
  words(node: number): string[] {
    return this.nodes[node]!.requests.flatMap(({ key, message }) => {
      if (key !== apiKey.ShareFetch && key !== apiKey.ShareAcknowledge) return [];
      const { shareSessionEpoch: epoch, topics } = message as ShareFetchRequest;
      const batches = topics.flatMap(({ partitions }) => partitions.flatMap((each) => each.acknowledgementBatches));
      const text = batches.map((each) => `${each.firstOffset}-${each.lastOffset}=${each.acknowledgeTypes}`).join(' ');
      if (epoch <= 0) return `${epoch === 0 ? 'open' : 'close'} ${text}`.trim();
      return text === '' ? [] : `${key === apiKey.ShareFetch ? 'fetch' : 'acknowledge'} ${text}`;
    });
  }

  respond(node: number, { key, message }: ScriptedRequest): object | null {
    const brokers = this.nodes.map(({ port }, nodeId) => ({ nodeId, host: '127.0.0.1', port }));
    const ofPartition = (data: object) => {
      const partitions = [
        { partitionIndex: Math.max(0, this.leaders.indexOf(node)), records: new Uint8Array(), ...data },
      ];
      return { acquisitionLockTimeoutMs: 10 * waitTimeoutMs, responses: [{ topicId, partitions }] };
    };
    if (key === apiKey.Metadata) {
      const partitions = this.leaders.map((leaderId, partitionIndex) => ({ partitionIndex, leaderId }));
      return { brokers, topics: [{ name: 'jobs', topicId, partitions }] };
    }
    if (key === apiKey.FindCoordinator) return { coordinators: [brokers[0]] };
    if (key === apiKey.ShareGroupHeartbeat) {
      const isFull = (message as ShareGroupHeartbeatRequest).subscribedTopicNames !== null;
      const assignment = isFull ? { topicPartitions: [{ topicId, partitions: [...this.leaders.keys()] }] } : null;
      return this.heartbeats.shift() ?? { memberEpoch: 1, heartbeatIntervalMs: 10, assignment };
    }
    if (key === apiKey.ShareAcknowledge) return ofPartition({ errorCode: this.acknowledgeErrorCode });
    if (key !== apiKey.ShareFetch) return null;
    if (!this.leaders.includes(node)) return ofPartition({ errorCode: errorCode.NOT_LEADER_OR_FOLLOWER });
    const next = this.fetches.shift() ?? {};
    return { ...ofPartition(next), ...('whole' in next && (next.whole as object)) };
  }
}

/** The client learns `leaders` when it connects, and later changes only after an error and a backoff. */
async function start(t: TestContext, settings: Partial<ShareConsumerSettings> = {}, leaders = [0]) {
  const stage = new Fixture();
  stage.leaders = leaders;
  for (const node of [0, 1]) stage.nodes.push(await ScriptedBroker.listen((request) => stage.respond(node, request)));
  const client = await connect({ bootstrap: stage.nodes[0]!.bootstrap, retryBackoffMs: 1 });
  const consumer = client.shareConsumer({ group: 'workers', topics: ['jobs'], ...settings });
  t.after(async () => {
    await consumer.close();
    await client.close();
    for (const node of stage.nodes) await node[Symbol.asyncDispose]();
  });
  return { stage, consumer };
}

/** Records at these offsets, with the given ranges acquired. */
function locked(offsets: readonly number[], ...ranges: readonly (readonly [number, number])[]) {
  const acquiredRecords = ranges.map(([first, last]) => {
    return { firstOffset: BigInt(first), lastOffset: BigInt(last), deliveryCount: 1 };
  });
  return {
    records: Buffer.concat(
      offsets.map((baseOffset) => new BatchBuilder({ baseOffset }).append(0, null, Uint8Array.of(1)).build(checksum)),
    ),
    acquiredRecords,
  };
}

test('only acquired records are returned, and acquired offsets without a record are acknowledged as gaps', async (t) => {
  const { stage, consumer } = await start(t);
  stage.fetches.push(locked([0, 1, 3, 4, 5, 6], [1, 4], [6, 2 ** 40]), locked([2 ** 41], [2 ** 41, 2 ** 41]));
  const records = await consumer.read(withRetries);
  assert.deepEqual(
    records.map(({ offset }) => offset),
    [1, 3, 4, 6],
  );
  records[3]!.reject();
  records[2]!.release();
  records[1]!.accept();
  records[0]!.accept();
  await consumer.read(withRetries);
  assert.deepEqual(stage.words(0), ['open', `fetch 1-1=1 2-2=0 3-4=1,2 6-6=3 7-${2 ** 40}=0`]);
});

test('a renewal is not piggybacked on a fetch, and the final acknowledgements close the session', async (t) => {
  const { stage, consumer } = await start(t);
  stage.fetches.push(locked([0], [0, 0]), locked([1], [1, 1]));
  const [record] = await consumer.read(withRetries);
  record!.renew();
  await consumer.read(withRetries);
  record!.accept();
  await consumer.close();
  assert.deepEqual(stage.words(0), ['open', 'acknowledge 0-0=4', 'close 0-0=1']);
  const last = stage.nodes[0]!.requests.findLast(({ key }) => key === apiKey.ShareGroupHeartbeat)!;
  assert.equal((last.message as ShareGroupHeartbeatRequest).memberEpoch, -1);
});

test('a consumer follows a leader change, and reports late acknowledgements', async (t) => {
  const lost: string[] = [];
  const { stage, consumer } = await start(t, { onLost: ({ message }) => lost.push(message) });
  stage.fetches.push(locked([0], [0, 0]), locked([0], [0, 0]));
  const [record] = await consumer.read(withRetries);
  stage.leaders = [1];
  stage.acknowledgeErrorCode = errorCode.NOT_LEADER_OR_FOLLOWER;
  record!.accept();
  await assert.rejects(consumer.commit(), /acknowledging records of jobs-0: NOT_LEADER_OR_FOLLOWER/);
  assert.equal(lost.length, 1);
  stage.acknowledgeErrorCode = 0;
  const [again] = await consumer.read(withRetries);
  again!.accept();
  await consumer.commit();
  assert.deepEqual(stage.words(1), ['open', 'acknowledge 0-0=1']);
});

test('a new session replaces a lost one, without carrying over its acknowledgements', async (t) => {
  const { stage, consumer } = await start(t);
  const ended = { whole: { errorCode: errorCode.SHARE_SESSION_NOT_FOUND } };
  stage.fetches.push(locked([0], [0, 0]), ended, locked([0], [0, 0]));
  const [old] = await consumer.read(withRetries);
  await consumer.read(withRetries);
  old!.accept();
  await assert.rejects(consumer.commit(), /the session that locked them has ended/);
  assert.deepEqual(stage.words(0), ['open', 'open']);
});

test('records whose lock expires before they are read are not returned', async (t) => {
  const { stage, consumer } = await start(t);
  stage.fetches.push(locked([0, 1], [0, 1]), locked([7], [7, 7]));
  assert.equal((await consumer.read({ ...withRetries, maxRecords: 1 }))[0]!.offset, 0);
  stage.nodes[0]!.requests.findLast(({ key }) => key === apiKey.ShareFetch)!.socket.destroy();
  // After several requests on another connection, the consumer must have noticed the disconnect.
  const count = stage.nodes[0]!.requests.length;
  await until(() => stage.nodes[0]!.requests.length > count + 3);
  assert.equal((await consumer.read(withRetries))[0]!.offset, 7);
});

test('a corrupt batch is released and reported, and consumption continues', async (t) => {
  const { stage, consumer } = await start(t);
  const damaged = locked([0], [0, 0]);
  damaged.records[damaged.records.length - 2]! ^= 1;
  stage.fetches.push(damaged, locked([1], [1, 1]));
  await assert.rejects(consumer.read(withRetries), /CORRUPT_MESSAGE: the checksum does not match/);
  assert.equal((await consumer.read(withRetries))[0]!.offset, 1);
  assert.match(stage.words(0)[1]!, / 0-0=2$/);
});

test('with record_limit, leaders are fetched from one at a time', async (t) => {
  const { stage, consumer } = await start(t, { acquireMode: 'record_limit', maxRecords: 1 }, [0, 1]);
  stage.fetches.push(...[0, 1, 2, 3].map((offset) => locked([offset], [offset, offset])));
  const partitions = new Set<number>();
  for (let left = 3; left >= 0; left--) {
    partitions.add((await consumer.read(withRetries))[0]!.partition);
    assert.equal(stage.fetches.length, left);
  }
  assert.equal(partitions.size, 2);
});

test('a fenced member rejoins, and a group error is thrown from read()', async (t) => {
  const { stage, consumer } = await start(t);
  stage.heartbeats.push({ errorCode: errorCode.NOT_COORDINATOR }, { errorCode: errorCode.GROUP_MAX_SIZE_REACHED });
  await assert.rejects(consumer.read(withRetries), /share group workers: GROUP_MAX_SIZE_REACHED/);
  stage.fetches.push(locked([0], [0, 0]));
  await consumer.read(withRetries);
  const joins = () =>
    stage.nodes[0]!.requests.filter(({ message }) => (message as ShareGroupHeartbeatRequest).memberEpoch === 0).length;
  const before = joins();
  stage.heartbeats.push({ errorCode: errorCode.FENCED_MEMBER_EPOCH });
  await until(() => joins() === before + 1 && consumer.assigned.length === 1);
});
