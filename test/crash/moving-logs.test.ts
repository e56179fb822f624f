/** Replica moves between the log directories of a running node, including crashes during a move. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { errorCode } from '#engine/protocol/errors.ts';
import { NodeClient } from '../support/clients/calls.ts';
import { setFault } from '../support/nodes/fault-files.ts';
import { type Millrace, type MillraceOptions, startMillrace } from '../support/nodes/millrace.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { eventually } from '../support/nodes/until.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import { freshSeed, scaled } from '../support/samples/seeds.ts';
import { bundleFaultyDiskNode } from './bundled.ts';

const faultyNode = await bundleFaultyDiskNode();
const throttle = 'replica.alter.log.dirs.io.max.bytes.per.second';

interface Started {
  readonly node: Millrace;
  readonly client: NodeClient;
  readonly paths: readonly [string, string, string];
}

/** Starts a node with a short deletion delay and three directories, the first of them only for metadata. */
async function start(t: TestContext, options: MillraceOptions = {}): Promise<Started> {
  const home = tempDirFor(t, 'millrace-moves-');
  const paths = [join(home, 'a'), join(home, 'b'), join(home, 'c')] as const;
  const properties = {
    'log.dirs': paths.join(','),
    'metadata.log.dir': join(home, 'metadata'),
    'log.segment.delete.delay.ms': '100',
    'log.segment.bytes': '1048576',
  };
  const node = await startMillrace({ ...options, properties }, t);
  return { node, client: await NodeClient.connect(node.port, t), paths };
}

/** Creates a single-partition topic whose log is in this directory. */
async function makeLog(client: NodeClient, topic: string, path: string, batches: number): Promise<void> {
  await client.createTopic(topic);
  assert.deepEqual(await client.moveLogs(path, topic, [0]), [0]);
  for (let n = 0; n < batches; n++) await produceOk(client, topic);
  assert.equal((await client.placeOf(topic, 0)).current, path);
}

async function produceOk(client: NodeClient, topic: string): Promise<void> {
  const { errorCode: code } = await client.produce(topic, 0, { count: 10, valueBytes: 10_000 });
  assert.equal(code, 0);
}

function untilMoved(client: NodeClient, topic: string, path: string): Promise<true> {
  return eventually(async () => {
    const { current, future } = await client.placeOf(topic, 0);
    return current === path && future === null;
  }, `${topic} has moved to ${path}`) as Promise<true>;
}

const namesIn = (path: string): string[] => readdirSync(path).filter((name) => /^t-/.test(name));

test('a log move during produces and fetches loses no records', async (t) => {
  const { node, client, paths } = await start(t);
  const [a, b] = paths;
  await makeLog(client, 't', a, 60);
  assert.deepEqual(await client.moveLogs(b, 't', [0]), [0]);
  let produced = 60;
  let isMoved = false;
  const end = untilMoved(client, 't', b).then(() => {
    isMoved = true;
  });
  const other = await NodeClient.connect(node.port, t);
  while (!isMoved) {
    await produceOk(other, 't');
    produced += 1;
  }
  await end;
  await produceOk(other, 't');
  produced += 1;
  const records = await client.read('t');
  assert.equal(records.length, produced * 10);
  assert.deepEqual(
    records.map(({ offset }) => offset),
    records.map((_, at) => at),
  );
  assert.deepEqual(namesIn(b), ['t-0']);
  await eventually(() => namesIn(a).length === 0, 'the old log is removed');
  await node.kill();
  await node.restart();
  const again = await NodeClient.connect(node.port, t);
  assert.equal((await again.read('t')).length, produced * 10);
  assert.equal((await again.placeOf('t', 0)).current, b);
  assert.equal((await again.produce('t', 0)).errorCode, errorCode.NONE);
});

test('a throttled move is visible, can be redirected or cancelled, and resumes after kill -9', async (t) => {
  const { node, client, paths } = await start(t);
  const [a, b, c] = paths;
  await makeLog(client, 't', a, 60);
  assert.equal(await client.setBrokerConfig(throttle, '50000'), 0);
  assert.deepEqual(await client.moveLogs(b, 't', [0]), [0]);
  assert.deepEqual(await client.placeOf('t', 0), { current: a, future: b });
  const [future] = namesIn(b);
  assert.match(future!, /^t-0\.[0-9a-f]{32}-future$/);
  // Repeating the request does not restart the move.
  assert.deepEqual(await client.moveLogs(b, 't', [0]), [0]);
  assert.deepEqual(namesIn(b), [future]);
  assert.deepEqual(await client.moveLogs(c, 't', [0]), [0]);
  assert.deepEqual(await client.placeOf('t', 0), { current: a, future: c });
  await eventually(() => namesIn(b).length === 0, 'the first copy is removed');
  assert.deepEqual(await client.moveLogs(a, 't', [0]), [0]);
  assert.deepEqual(await client.placeOf('t', 0), { current: a, future: null });
  await eventually(() => namesIn(c).length === 0, 'the second copy is removed');
  assert.deepEqual(await client.moveLogs(b, 't', [0]), [0]);
  const lag = async (): Promise<bigint> => {
    const [found] = (await client.logDirs()).flatMap(({ topics }) =>
      topics.flatMap(({ partitions }) => partitions.filter(({ isFutureKey }) => isFutureKey)),
    );
    return found?.offsetLag ?? -1n;
  };
  await eventually(async () => ((await lag()) < 600n && (await lag()) > 0n) as true, 'a part of it is copied');
  await node.kill();
  await node.restart();
  const again = await NodeClient.connect(node.port, t);
  assert.deepEqual(await again.placeOf('t', 0), { current: a, future: b });
  assert.equal(await again.setBrokerConfig(throttle, '100000000'), 0);
  await untilMoved(again, 't', b);
  const records = await again.read('t');
  assert.equal(records.length, 600);
});

test('a directory failure aborts moves to that directory, and new moves are rejected', async (t) => {
  const { client, paths } = await start(t, { program: faultyNode });
  const [a, b, c] = paths;
  await makeLog(client, 't', a, 60);
  await makeLog(client, 'u', c, 1);
  assert.equal(await client.setBrokerConfig(throttle, '50000'), 0);
  assert.deepEqual(await client.moveLogs(b, 't', [0]), [0]);
  setFault(b, 'write', true);
  await eventually(async () => {
    const { future } = await client.placeOf('t', 0);
    return future === null;
  }, 'the move is given up');
  await produceOk(client, 't');
  assert.equal((await client.read('t')).length, 610);
  assert.deepEqual(await client.moveLogs(b, 't', [0]), [errorCode.KAFKA_STORAGE_ERROR]);
  assert.deepEqual(await client.moveLogs(c, 't', [0]), [errorCode.KAFKA_STORAGE_ERROR]);
  // A move to the current directory is still accepted.
  assert.deepEqual(await client.moveLogs(a, 't', [0]), [0]);
  assert.deepEqual(await client.moveLogs('/nowhere', 't', [0]), [errorCode.LOG_DIR_NOT_FOUND]);
});

test('a log whose directory fails during a move is offline until a restart', async (t) => {
  const { node, client, paths } = await start(t, { program: faultyNode });
  const [a, b] = paths;
  await makeLog(client, 't', a, 60);
  assert.equal(await client.setBrokerConfig(throttle, '50000'), 0);
  assert.deepEqual(await client.moveLogs(b, 't', [0]), [0]);
  setFault(a, 'write', true);
  assert.equal((await client.produce('t', 0)).errorCode, errorCode.KAFKA_STORAGE_ERROR);
  assert.deepEqual(await client.moveLogs(b, 't', [0]), [errorCode.KAFKA_STORAGE_ERROR]);
  setFault(a, 'write', false);
  await node.stop();
  await node.restart();
  const again = await NodeClient.connect(node.port, t);
  assert.equal(await again.setBrokerConfig(throttle, '100000000'), 0);
  await untilMoved(again, 't', b);
  assert.equal((await again.read('t')).length, 600);
});

test('a topic that is deleted while its log is moved leaves nothing behind', async (t) => {
  const { node, client, paths } = await start(t);
  const [a, b] = paths;
  await makeLog(client, 't', a, 20);
  assert.equal(await client.setBrokerConfig(throttle, '100000'), 0);
  assert.deepEqual(await client.moveLogs(b, 't', [0]), [0]);
  assert.deepEqual(await client.deleteTopics(['t']), [0]);
  await eventually(() => namesIn(a).length === 0 && namesIn(b).length === 0, 'all its files are removed');
  // A recreated topic with the same name is unaffected.
  await makeLog(client, 't', b, 1);
  await node.kill();
  await node.restart();
  const again = await NodeClient.connect(node.port, t);
  assert.deepEqual(await again.placeOf('t', 0), { current: b, future: null });
  assert.equal((await again.read('t')).length, 10);
});

test('kill -9 at any point of a move under load loses no acknowledged record, and the move resumes', async (t) => {
  const { node, client, paths } = await start(t);
  const [a, b] = paths;
  await makeLog(client, 't', a, 30);
  // A move takes a second or two.
  assert.equal(await client.setBrokerConfig(throttle, '3000000'), 0);
  let acknowledgedEnd = 300;
  const random = new SeededRandom(freshSeed);
  t.diagnostic(`MILLRACE_SEED=${freshSeed}`);
  for (let round = 0; round < scaled(4); round++) {
    const [mover, producer] = [await NodeClient.connect(node.port, t), await NodeClient.connect(node.port, t)];
    const { current, future } = await mover.placeOf('t', 0);
    // A move from the previous round resumes automatically.
    if (future === null) assert.deepEqual(await mover.moveLogs(current === a ? b : a, 't', [0]), [0]);
    // The load below ignores errors, so this proves that the node accepts records during the move.
    const first = await producer.produce('t', 0, { count: 10, valueBytes: 1000 });
    assert.equal(first.errorCode, 0);
    acknowledgedEnd = Number(first.baseOffset) + 10;
    let isOver = false;
    const load = (async () => {
      while (!isOver) {
        const sent = await producer.produce('t', 0, { count: 10, valueBytes: 1000 }).catch(() => undefined);
        if (sent === undefined) return;
        if (sent.errorCode === 0) acknowledgedEnd = Number(sent.baseOffset) + 10;
        // Produce below the throttle rate, or the move would never finish.
        await setTimeout(10);
      }
    })();
    await setTimeout(random.below(2500));
    await node.kill();
    isOver = true;
    await load;
    await node.restart();
    const again = await NodeClient.connect(node.port, t);
    const offsets = (await again.read('t')).map(({ offset }) => offset);
    assert.ok(offsets.length >= acknowledgedEnd, `${offsets.length} records of ${acknowledgedEnd}`);
    assert.deepEqual(
      offsets,
      offsets.map((_, at) => at),
    );
    acknowledgedEnd = offsets.length;
  }
  const last = await NodeClient.connect(node.port, t);
  const { current, future } = await last.placeOf('t', 0);
  await untilMoved(last, 't', future ?? current!);
  assert.equal((await last.read('t')).length, acknowledgedEnd);
  const places = () => [a, b].filter((path) => namesIn(path).includes('t-0'));
  // The old log is renamed only after the future log has taken its name.
  await eventually(() => places().length === 1, 'there is one log');
  assert.deepEqual(places(), [future ?? current]);
});
