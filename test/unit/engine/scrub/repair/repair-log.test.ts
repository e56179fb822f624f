/** What `repairLog` restores besides the bytes. Its interruptions and refusals are in test/simulation/corruption. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import { clusterTopic } from '../../../../support/worlds/replica-cluster.ts';
import { findingsOf, ScrubbedCluster } from '../../../../support/worlds/scrubbed-cluster.ts';

/** Writes more than a segment holds. */
async function fillSegment(world: ScrubbedCluster): Promise<void> {
  for (let count = 0; count < 14; count++) await world.write([`k${count}`]);
}

/** The leader replays its whole log, in which the batch at `offset` is zeroed, while the intact replica is down. */
async function reopenWithCorrupt(world: ScrubbedCluster, offset: number) {
  await fillSegment(world);
  await world.replicated();
  const { path, at, length } = world.batches(1).find((batch) => batch.offset === offset)!;
  world.cluster.kill(2);
  await world.restartWith(1, (files) => {
    files[path] = Uint8Array.from(files[path]).fill(0, at, at + length);
    for (const name of Object.keys(files)) if (name.endsWith('.snapshot')) delete files[name];
  });
  const { log } = await world.replica(1);
  assert.equal(log.producers.hasSkippedBatches, true);
  return log;
}

async function repairFromFollower(world: ScrubbedCluster, offset: number): Promise<void> {
  await world.cluster.restart(2);
  assert.deepEqual(await world.scrub(1), [`${offset}-${offset} repaired`]);
  await world.replicated();
}

test('a leader that was opened with a corrupt batch recognizes its retry after the repair', async () => {
  const world = await ScrubbedCluster.start({ nodes: 2 });
  const { cluster } = world;
  await world.write(['first']);
  const batch = testBatch({ producerId: 7n, producerEpoch: 0, baseSequence: 0, timestampMs: cluster.clock.wallMs() });
  const send = () => cluster.produceAndWait(1, 0, batch, { client: cluster.newClient(1) });
  assert.deepEqual(await send(), { errorCode: 0, baseOffset: 1 });
  const log = await reopenWithCorrupt(world, 1);
  assert.equal(log.producers.size, 0);
  const endOffset = log.logEndOffset;
  assert.deepEqual([(await send())?.errorCode, log.logEndOffset], [errorCode.NOT_ENOUGH_REPLICAS, endOffset]);
  await repairFromFollower(world, 1);
  assert.deepEqual([await send(), log.logEndOffset], [{ errorCode: 0, baseOffset: 1 }, endOffset]);
});

/** Sends the first batch of a producer until it is acknowledged. */
async function retryUntilAcknowledged({ cluster }: ScrubbedCluster): Promise<number> {
  const batch = testBatch({ producerId: 7n, producerEpoch: 0, baseSequence: 0, timestampMs: cluster.clock.wallMs() });
  for (let round = 0; ; round++) {
    const { leader } = cluster.state(0);
    const produced = await cluster.produceAndWait(leader, 0, batch, { client: cluster.newClient(leader), acks: 1 });
    if (produced?.errorCode === 0) return produced.baseOffset;
    assert.ok(round < 100, `the producer still gets the error ${produced?.errorCode}`);
    await cluster.run(200, 10);
  }
}

test('a refused producer has its state restored, although an earlier repair has left nothing to repair', async () => {
  const world = await ScrubbedCluster.start({ nodes: 1 });
  assert.equal(await retryUntilAcknowledged(world), 0);
  (await world.replica(1)).log.producers.skipUntil(1);
  assert.equal(await retryUntilAcknowledged(world), 0);
});

test('a leader that cannot restore its producers resigns if another replica is in sync', async (t) => {
  const world = await ScrubbedCluster.start({ nodes: 2 });
  await world.allowRebuilds();
  assert.equal(await retryUntilAcknowledged(world), 0);
  await world.replicated();
  const leader = await world.replica(1);
  leader.log.producers.skipUntil(1);
  t.mock.method(leader, 'hold', () => false);
  assert.equal(await retryUntilAcknowledged(world), 0);
  assert.deepEqual([leader.isDamaged, world.cluster.state(0).leader], [true, 2]);
});

test('a sole replica accepts producers again once the loss of its corrupt batch is accepted', async () => {
  const world = await ScrubbedCluster.start({ nodes: 1 });
  await fillSegment(world);
  const { path, at, length } = world.batches(1)[1];
  await world.restartWith(1, (files) => {
    files[path] = Uint8Array.from(files[path]).fill(0, at, at + length);
    for (const name of Object.keys(files)) if (name.endsWith('.snapshot')) delete files[name];
  });
  const { producers, logEndOffset } = (await world.replica(1)).log;
  assert.deepEqual([await world.scrub(1), producers.hasSkippedBatches], [['1-1 lost'], true]);
  await world.ask(1, { acceptLoss: { topic: clusterTopic, partition: 0, firstOffset: 1, lastOffset: 1 } });
  assert.equal(await retryUntilAcknowledged(world), logEndOffset);
});

for (const kind of ['commit', 'abort'] as const) {
  test(`a transaction whose ${kind} marker was corrupt when the log was opened ends after the repair`, async () => {
    const world = await ScrubbedCluster.start({ nodes: 2 });
    await world.write(['first']);
    await world.write(['in a transaction'], 7);
    await world.end(7, kind);
    const log = await reopenWithCorrupt(world, 2);
    assert.equal(log.lastStableOffset, 1);
    await repairFromFollower(world, 2);
    assert.deepEqual([log.producers.hasOpenTransaction, log.lastStableOffset], [false, log.logEndOffset]);
    assert.deepEqual(await world.consume(1), world.committed);
  });
}

test('aborted records stay hidden after the repair of a segment that has vanished with their marker and its index', async () => {
  const world = await ScrubbedCluster.start({ nodes: 2 });
  await world.write(['aborted'], 7);
  await fillSegment(world);
  const markerOffset = (await world.replica(1)).log.logEndOffset;
  await world.end(7, 'abort');
  for (let count = 0; count < 2; count++) await fillSegment(world);
  await world.replicated();
  const stem = world
    .batches(1)
    .find(({ offset }) => offset === markerOffset)!
    .path.replace(/log$/, '');
  await world.restartWith(1, (files) => {
    for (const name of Object.keys(files)) if (name.startsWith(stem)) delete files[name];
  });
  const isRepaired = async () => findingsOf(await world.ask(1)).some((finding) => finding.endsWith('repaired'));
  for (let round = 0; !(await isRepaired()); round++) {
    assert.ok(round < 100, 'the segment is not repaired');
    await world.cluster.run(50);
  }
  assert.deepEqual(await world.consume(1), world.committed);
});

for (const nodes of [1, 2]) {
  test(`deleted records that block reads are dropped from their segment, with ${nodes} replicas`, async () => {
    const world = await ScrubbedCluster.start({ nodes });
    await fillSegment(world);
    await world.replicated();
    const { path, at, length } = world.batches(1).find((batch) => batch.offset === 1)!;
    await world.restartWith(1, (files) => {
      files[path] = Uint8Array.from(files[path]).fill(0, at, at + length);
    });
    (await world.replica(1)).log.retention.deleteRecordsBefore(2);
    assert.deepEqual(await world.scrub(1), ['1-1 repaired']);
    const offsets = world.batches(1).map(({ offset }) => offset);
    assert.deepEqual(offsets.slice(0, 3), [0, 2, 3]);
    assert.equal(offsets.length, 13);
  });
}
