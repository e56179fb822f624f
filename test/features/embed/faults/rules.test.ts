/** Fault rules on real brokers. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, test } from 'node:test';
import { type Client, connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { privateApiKey } from '#engine/protocol/private-api-keys.ts';
import { type FaultRule, startCluster } from '#features/embed/index.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import '../../../support/nodes/no-cloud-credentials.ts';
import { freshSeed, scaled } from '../../../support/samples/seeds.ts';

const twoShards = { 'num.io.threads': 2, 'millrace.shards.min': 2, 'millrace.shards.max': 2 };
const cluster = await startCluster({ nodes: 2, properties: twoShards, logLevel: 'error' });
after(() => cluster.stop());

const clientOf = (clientId: string) => connect({ bootstrap: cluster.address, clientId, retryBackoffMs: 1 });

/** Both partitions have the same leader. */
async function createTopic(client: Client, name: string, leader: number): Promise<void> {
  const assignments = [0, 1].map((partitionIndex) => ({ partitionIndex, brokerIds: [leader, 3 - leader] }));
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments }];
  await client.call(apiKey.CreateTopics, { topics, timeoutMs: 30_000 }, { controller: true });
  await cluster.faults.moveLeader(name, 0, { to: leader });
}

/** Returns the error codes by partition, or null if the connection was closed. */
async function produce(client: Client, node: number, places: readonly (readonly [string, number])[]) {
  const topicData = [...Map.groupBy(places, ([topic]) => topic)].map(([name, own]) => ({
    name,
    partitionData: own.map(([, index]) => ({ index, records: testBatch({ timestampMs: Date.now() }) })),
  }));
  const request = { acks: -1, timeoutMs: 30_000, topicData };
  const response = await client.call(apiKey.Produce, request, { node, newestVersion: 12 }).catch((error: Error) => {
    if (error.name === 'NoResponse') return null;
    throw error;
  });
  const codes = response?.responses.flatMap(({ name, partitionResponses }) =>
    partitionResponses.map(({ index, errorCode: code }) => [`${name}-${index}`, code] as const),
  );
  return codes === undefined ? null : Object.fromEntries(codes);
}

test('random rules affect the requests and partitions that a model predicts, on two nodes with two shards', async () => {
  await using ada = await clientOf('ada');
  await using bob = await clientOf('bob');
  const clients = { ada, bob };
  const topicsOn = [[], ['a', 'b'], ['c']];
  for (const node of [1, 2]) for (const topic of topicsOn[node]!) await createTopic(ada, topic, node);
  const random = new SeededRandom(freshSeed);
  const pick = <T>(...choices: T[]): T => choices[random.below(choices.length)]!;
  const stored = new Map<string, number>();
  let rules: { rule: FaultRule; fault: ReturnType<typeof cluster.faults.add>; uses: number }[] = [];
  for (let step = 0; step < scaled(500); step++) {
    if (random.below(3) === 0) {
      const topic = pick({}, { topic: pick('a', 'b', 'c') }, { topic: pick('a', 'c'), partition: pick(0, 1) });
      const effect = pick<FaultRule['effect']>('close-connection', 'lose-response', { delayMs: 1 }, { error: 10 });
      const rule = {
        api: 'Produce',
        ...topic,
        ...pick({}, { clientId: 'bob' }),
        ...pick({}, { times: pick(1, 3) }),
        effect,
      };
      rules.push({ rule, fault: cluster.faults.add(rule), uses: 0 });
    }
    if (rules.length > 3) rules.shift()!.fault.remove();
    if (random.below(40) === 0) {
      cluster.faults.clear();
      rules = [];
    }
    const [node, clientId] = [pick(1, 2), pick('ada', 'bob') as 'ada' | 'bob'];
    const all = topicsOn[node]!.flatMap((topic) => [0, 1].map((index) => [topic, index] as const));
    const places = all.filter((_, at) => at === step % all.length || random.below(2) === 0);
    const isNamed = (rule: FaultRule, [topic, index]: readonly [string, number]) =>
      (rule.topic ?? topic) === topic && (rule.partition ?? index) === index;
    const first = rules.find(
      ({ rule, uses }) =>
        uses < (rule.times ?? Infinity) &&
        (rule.clientId ?? clientId) === clientId &&
        places.some((at) => isNamed(rule, at)),
    );
    if (first !== undefined) first.uses += 1;
    const effect = first?.rule.effect;
    const fails = (at: readonly [string, number]) =>
      typeof effect === 'object' && 'error' in effect && isNamed(first!.rule, at);
    for (const at of effect === 'close-connection' ? [] : places) {
      if (!fails(at)) stored.set(at.join('-'), (stored.get(at.join('-')) ?? 0) + 1);
    }
    const codes = Object.fromEntries(places.map((at) => [at.join('-'), fails(at) ? 10 : 0]));
    const about = `step ${step}: ${JSON.stringify(first?.rule)}`;
    assert.deepEqual(await produce(clients[clientId], node, places), typeof effect === 'string' ? null : codes, about);
    for (const { fault, uses } of rules) assert.equal(fault.count, uses);
  }
  cluster.faults.clear();
  for (const [name, count] of stored) {
    const [topic, partition] = name.split('-');
    assert.equal((await cluster.read(topic!, { partition: Number(partition) })).length, count, name);
  }
});

test("concurrent requests to several nodes do not exceed a rule's use count", async () => {
  await using client = await clientOf('many');
  const fault = cluster.faults.add({ api: 'ListGroups', times: 25, effect: { error: 'COORDINATOR_LOAD_IN_PROGRESS' } });
  const calls = Array.from({ length: 100 }, (_, at) => client.call(apiKey.ListGroups, {}, { node: 1 + (at % 2) }));
  const failed = (await Promise.all(calls)).filter((response) => response.errorCode !== 0);
  assert.deepEqual([failed.length, fault.count], [25, 25]);
});

test('an injected error reaches a partition that an incremental fetch omits, and no other partition', async () => {
  await using client = await clientOf('reader');
  await createTopic(client, 'fetched', 1);
  const partitions = [0, 1].map((partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 1 << 20 }));
  const fetch = (fields: object) =>
    client.call(apiKey.Fetch, { maxWaitMs: 0, ...fields }, { node: 1, newestVersion: 12 });
  const { sessionId } = await fetch({ sessionEpoch: 0, topics: [{ topic: 'fetched', partitions }] });
  assert.notEqual(sessionId, 0);
  await cluster.produce(
    'fetched',
    [0, 1].map((partition) => ({ partition, value: 'x' })),
  );
  cluster.faults.add({ api: 'Fetch', topic: 'fetched', partition: 1, times: 1, effect: { error: 'CORRUPT_MESSAGE' } });
  for (const [sessionEpoch, code] of [
    [1, errorCode.CORRUPT_MESSAGE],
    [2, 0],
  ] as const) {
    const { responses } = await fetch({ sessionId, sessionEpoch });
    const found = responses[0]!.partitions.map((each) => [
      each.partitionIndex,
      each.errorCode,
      each.records!.length > 0,
    ]);
    assert.deepEqual(found.sort(), [
      [0, 0, true],
      [1, code, code === 0],
    ]);
  }
});

test('a catch-all fault rule survives a restart, and affects neither replication nor test helpers', async () => {
  await cluster.createTopics({ spared: { configs: { 'min.insync.replicas': 2 } } });
  using fault = cluster.faults.add({ effect: 'close-connection' });
  await cluster.produce('spared', ['a']);
  assert.equal((await cluster.read('spared')).length, 1);
  assert.equal(fault.count, 0);
  await cluster.nodes[1]!.kill();
  await cluster.nodes[1]!.start();
  // This process is blocked meanwhile, as it is when a test runs a command.
  const script = `const s = require('net').connect(${cluster.nodes[1]!.port}, '127.0.0.1');
    s.write(Buffer.from('0000000a0012000000000001ffff', 'hex'));
    s.on('data', () => process.exit(1)).on('error', () => {});`;
  assert.equal(spawnSync(process.execPath, ['-e', script]).status, 0);
  await fault.triggered;
});

test('a rule for a carrier also applies to a private API under its own key', async () => {
  await using client = await clientOf('holding');
  const effect = { error: 'COORDINATOR_NOT_AVAILABLE' } as const;
  using _ = cluster.faults.add({ api: 'ListTransactions', clientId: 'holding', effect });
  const response = await client.call(privateApiKey.HoldCommits, { holdCommitsMs: 0 }, { node: 1 });
  assert.equal(response.errorCode, errorCode.COORDINATOR_NOT_AVAILABLE);
});

test('waiting for a rule fails if the rule is removed before it fires', async () => {
  const fault = cluster.faults.add({ api: 'EndTxn', effect: 'lose-response' });
  const rejected = assert.rejects(fault.triggered, /was removed before a request matched it/);
  fault.remove();
  await rejected;
});

test('after an injected produce error, the next batch is out of sequence unless the first was appended', async () => {
  await using client = await clientOf('pipelining');
  for (const error of ['NOT_LEADER_OR_FOLLOWER', 'NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND'] as const) {
    await createTopic(client, error, 1);
    using _ = cluster.faults.add({ api: 'Produce', topic: error, times: 1, effect: { error } });
    const codes: number[] = [];
    for (const baseSequence of [0, 1, 0, 1]) {
      const records = testBatch({ producerId: 7n, producerEpoch: 0, baseSequence, timestampMs: Date.now() });
      const request = {
        acks: -1,
        timeoutMs: 30_000,
        topicData: [{ name: error, partitionData: [{ index: 0, records }] }],
      };
      const { responses } = await client.call(apiKey.Produce, request, { node: 1, newestVersion: 12 });
      codes.push(responses[0]!.partitionResponses[0]!.errorCode);
    }
    const second = error.endsWith('AFTER_APPEND') ? 0 : errorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
    assert.deepEqual(codes, [errorCode[error], second, 0, 0]);
    assert.equal((await cluster.read(error)).length, 2);
  }
});

test('a reader sends the leader epoch, so that it refreshes its metadata after an election', async () => {
  await using client = await clientOf('reading');
  await createTopic(client, 'epochs', 1);
  await cluster.produce('epochs', [{ partition: 0, value: 'a' }]);
  await client.admin.topic('epochs');
  for (const to of [2, 1]) await cluster.faults.moveLeader('epochs', 0, { to });
  using refreshes = cluster.faults.add({ api: 'Metadata', clientId: 'reading', effect: { delayMs: 1 } });
  await using reader = client.reader({ partitions: [{ topic: 'epochs', partition: 0, from: 0 }] });
  assert.equal((await reader.read({ maxWaitMs: 60_000 })).length, 1);
  assert.ok(refreshes.count > 0);
});
