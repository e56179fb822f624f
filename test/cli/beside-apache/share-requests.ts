/** Compares both brokers' responses to ShareFetch and ShareAcknowledge. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '#client/client.ts';
import { setShareGroupOffsets } from '#client/share-groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorName } from '#engine/protocol/errors.ts';
import type { ShareFetchResponse } from '#engine/protocol/generated/share-fetch-response.js';
import { acknowledgeType } from '#engine/protocol/share-calls.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { NodeClient } from '../../support/clients/calls.ts';
import { informed } from '../../support/clients/quorum-calls.ts';
import { RawProducer } from '../../support/clients/raw-producer.ts';
import { type Batch, rangesOf, ShareMember } from '../../support/clients/share-member.ts';
import { until, waitTimeoutMs } from '../../support/nodes/until.ts';
import { SeededRandom } from '../../support/samples/seeded-random.ts';
import { freshSeeds } from '../../support/samples/seeds.ts';
import { nodes } from './pair.ts';

const { gap, accept, release, reject, renew } = acknowledgeType;
const longTimeouts = { maxWaitMs: waitTimeoutMs / 2 };

interface Side {
  readonly node: NodeClient;
  readonly members: readonly ShareMember[];
}

/** Creates a topic, a group of the same name, and members with open sessions on each broker, Millrace first. */
function prepare(t: TestContext, name: string, configs: Record<string, string> = {}): Promise<Side[]> {
  const sides = [nodes.ours, nodes.theirs].map(async ({ port, bootstrap }) => {
    await using client = await connect({ bootstrap });
    await client.admin.createTopic({ name, partitions: 1 });
    const node = await NodeClient.connect(port, t);
    const changes = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
    await node.wire.call(apiKey.IncrementalAlterConfigs, 1, {
      resources: [{ resourceType: 32, resourceName: name, configs: changes }],
    });
    await informed([port]);
    await until(async () => (await node.produce(name)).errorCode === 0);
    await setShareGroupOffsets(client, name, [{ topic: name, partition: 0, offset: 0 }]);
    const { topicId } = (await node.metadata(name)).topics[0]!;
    const members: ShareMember[] = [];
    for (const memberId of ['a', 'b', 'c', 'stays']) {
      const { wire } = await NodeClient.connect(port, t);
      members.push(new ShareMember(wire.call.bind(wire), name, memberId, topicId));
    }
    assert.equal(await members[0]!.take(longTimeouts), '0-0x1');
    // The last member stays, so that the leader does not reload the state when the others close their sessions.
    for (const member of members.slice(1)) await member.fetch();
    return { node, members };
  });
  return Promise.all(sides);
}

async function assertSameResponse<Response>(
  sides: readonly Side[],
  ask: (side: Side) => Promise<Response>,
  what: string,
): Promise<Response> {
  const [ours, theirs] = await Promise.all(sides.map(ask));
  assert.deepEqual(ours, theirs, `${what}: ${JSON.stringify(ours)}, and Apache Kafka ${JSON.stringify(theirs)}`);
  return ours!;
}

/** Omits error messages, because Apache Kafka leaves some of them out. */
function summary({ errorCode, acquisitionLockTimeoutMs, responses }: ShareFetchResponse): unknown {
  const partitions = responses.flatMap((topic) => topic.partitions);
  const told = partitions.map((one) => `${one.partitionIndex} ${rangesOf(one)} ${errorName(one.acknowledgeErrorCode)}`);
  return [errorName(errorCode), acquisitionLockTimeoutMs, told.sort()];
}

test('invalid share requests are rejected as by Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  const sides = await prepare(t, 'wrong');
  const unknown = [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAw', partitions: [{ partitionIndex: 0 }] }];
  const ofRequests: object[] = [
    { groupId: null },
    { memberId: '' },
    { memberId: 'x'.repeat(37) },
    { memberId: 'stranger' },
    { memberId: 'stranger', shareSessionEpoch: -1 },
    { memberId: 'stranger', shareSessionEpoch: 0, topics: unknown },
    { memberId: 'stranger', shareSessionEpoch: 1, topics: unknown },
    { shareSessionEpoch: 99 },
    { shareSessionEpoch: -2 },
    { shareSessionEpoch: 1, isRenewAck: true },
  ];
  for (const fields of ofRequests) {
    const all = { shareSessionEpoch: 1, ...fields };
    await assertSameResponse(
      sides,
      async ({ members }) => summary(await members[1]!.fetch(all)),
      JSON.stringify(fields),
    );
    const codes = async ({ members }: Side) => {
      // A session is known only to its connection's shard, so the unknown member always uses the same connection.
      const { errorCode, responses } = await members['memberId' in fields ? 1 : 2]!.acknowledge({}, all);
      return [errorCode, responses.map(({ partitions }) => partitions[0]!.errorCode)];
    };
    await assertSameResponse(sides, codes, `acknowledging with ${JSON.stringify(fields)}`);
  }
  const ofBatches: Batch[][] = [
    [[1, 0, accept]],
    [[0, 0]],
    [[0, 0, 5]],
    [[0, 0, -1]],
    [[0, 0, renew]],
    [[0, 2, accept, accept]],
    [[0, 1, accept]],
    [[5, 6, accept]],
    [[-2, 0, accept]],
    [
      [0, 0, accept],
      [0, 0, accept],
    ],
  ];
  for (const batches of ofBatches) {
    const ask = async ({ members }: Side) => summary(await members[0]!.fetch({ maxRecords: 0 }, { 0: batches }));
    await assertSameResponse(sides, ask, JSON.stringify(batches));
  }
  await assertSameResponse(
    sides,
    async ({ members }) => summary(await members[0]!.fetch({ maxRecords: 0 }, { 7: [[0, 0, accept]] })),
    '7',
  );
  const opening = { shareSessionEpoch: 0 };
  await assertSameResponse(
    sides,
    async ({ members }) => summary(await members[0]!.fetch(opening, { 0: [[0, 0, accept]] })),
    'opening',
  );
});

test('a read_committed share group gets no records of an open or aborted transaction', async (t) => {
  if (!requireApacheKafka(t)) return;
  const sides = await prepare(t, 'committed', { 'share.isolation.level': 'read_committed' });
  for (const [index, { bootstrap }] of [nodes.ours, nodes.theirs].entries()) {
    await using client = await connect({ bootstrap });
    const member = sides[index]!.members[0]!;
    for (const isCommitted of [false, true]) {
      const producer = new RawProducer(client, `share-${isCommitted}`, 'committed');
      const identity = await producer.init();
      await producer.write(identity, 0, 0);
      assert.equal(await member.take(), '');
      await producer.end(identity, isCommitted);
      assert.equal(await member.take(longTimeouts), isCommitted ? '3-4x1' : '2-2x1');
    }
  }
});

test('three share consumers acquire the same records as on Apache Kafka in random scenarios', async (t) => {
  if (!requireApacheKafka(t)) return;
  for (const seed of freshSeeds(3)) {
    const random = new SeededRandom(seed);
    const name = `steps-${seed}`;
    const sides = await prepare(t, name, { 'share.delivery.count.limit': String(2 + random.below(6)) });
    const held: number[][] = [[0], [], []];
    const steps: string[] = [];
    for (let step = 0; step < 200; step++) {
      const index = random.below(3);
      const what = random.below(20);
      if (what < 3) {
        const count = 1 + random.below(12);
        steps.push(`produce ${count}`);
        await Promise.all(sides.map(({ node }) => node.produce(name, 0, { count })));
      } else if (what < 10) held[index]!.push(...(await fetchOnBoth(sides, index, random, steps)));
      else if (what < 19) await acknowledgeOnBoth(sides, index, held, random, steps);
      else {
        steps.push(`${index} closes`);
        for (const { members } of sides)
          await members[index]!.close().then(() => members[index]!.fetch({ maxRecords: 0 }));
        held[index] = [];
        // Apache Kafka responds before it has released the records.
        await sleep(300);
      }
    }
  }
});

/** Returns the offsets that were locked. */
async function fetchOnBoth(
  sides: readonly Side[],
  index: number,
  random: SeededRandom,
  steps: string[],
): Promise<number[]> {
  const fields = {
    maxRecords: 1 + random.below(20),
    batchSize: 1 + random.below(15),
    shareAcquireMode: random.below(2),
  };
  const [ours, theirs] = sides.map(({ members }) => members[index]!);
  const ranges = await ours!.take(fields);
  steps.push(`${index} fetches ${JSON.stringify(fields)}: ${ranges}`);
  const expected = await theirs!.take(ranges === '' ? fields : { ...fields, ...longTimeouts });
  assert.equal(ranges, expected, `${steps.join('\n')}, and Apache Kafka ${expected}`);
  return [...ranges.matchAll(/(\d+)-(\d+)/g)].flatMap(([, first, last]) => {
    return Array.from({ length: +last! - +first! + 1 }, (_, at) => +first! + at);
  });
}

async function acknowledgeOnBoth(
  sides: readonly Side[],
  index: number,
  held: number[][],
  random: SeededRandom,
  steps: string[],
) {
  const offsets = held[random.oneIn(10) ? random.below(3) : index]!.toSorted((a, b) => a - b);
  const typeOf = (): number =>
    [gap, accept, reject, release, release, release, release, release, renew][random.below(9)]!;
  const batches: Batch[] = [];
  for (let at = random.oneIn(2) ? 0 : random.below(offsets.length); at < offsets.length && batches.length < 3; at++) {
    const first = offsets[at]!;
    while (offsets[at + 1] === offsets[at]! + 1 && !random.oneIn(12)) at++;
    const last = offsets[at]! + (random.oneIn(15) ? 1 : 0);
    batches.push([first, last, ...Array.from({ length: random.oneIn(3) ? last - first + 1 : 1 }, typeOf)]);
  }
  if (batches.length === 0) return;
  steps.push(`${index} acknowledges ${JSON.stringify(batches)}`);
  if (
    (await assertSameResponse(sides, ({ members }) => members[index]!.settle(...batches), steps.join('\n'))) !== 'NONE'
  )
    return;
  const stays = (offset: number): boolean =>
    batches.every(
      ([first, last, ...types]) => offset < first || offset > last || (types[offset - first] ?? types[0]) === renew,
    );
  held[index] = held[index]!.filter(stays);
}
