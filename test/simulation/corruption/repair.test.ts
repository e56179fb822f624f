import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { clusterTopic } from '../../support/worlds/replica-cluster.ts';
import { findingsOf, ScrubbedCluster } from '../../support/worlds/scrubbed-cluster.ts';

/** Starts a cluster and writes thirty batches of two records. */
async function clusterWithRecords(choices: Parameters<typeof ScrubbedCluster.start>[0] = {}): Promise<ScrubbedCluster> {
  const world = await ScrubbedCluster.start({ nodes: 2, ...choices });
  for (let batch = 0; batch < 30; batch++) await world.write(['same', `k${batch}`]);
  await world.replicated();
  return world;
}

async function accept(world: ScrubbedCluster, id: number, firstOffset: number, lastOffset: number): Promise<string[]> {
  return findingsOf(
    await world.ask(id, { acceptLoss: { topic: clusterTopic, partition: 0, firstOffset, lastOffset } }),
  );
}

for (const [field, byte] of Object.entries({
  'base offset': 5,
  'low base offset': 7,
  length: 10,
  epoch: 13,
  magic: 16,
  record: 66,
})) {
  test(`a leader repairs the ${field} that a follower rejects`, async () => {
    const world = await clusterWithRecords({ nodes: 3 });
    const { cluster } = world;
    cluster.kill(3);
    cluster.fence(3);
    await cluster.run(20);
    for (let batch = 0; batch < 15; batch++) await world.write(['a', 'b']);
    await world.replicated();
    await world.flip(1, 66, byte);
    await cluster.restart(3);
    await world.replicated();
    assert.deepEqual(findingsOf(await world.ask(1)), ['66-67 repaired']);
    for (const id of [1, 3]) assert.deepEqual(world.files(id), world.files(2));
  });
}

test('only offsets without an intact replica are reported as lost and can be discarded', async () => {
  const world = await clusterWithRecords();
  const { cluster } = world;
  for (const [id, offset] of [
    [1, 4],
    [1, 6],
    [2, 6],
    [2, 8],
  ] as const)
    await world.flip(id, offset);
  await world.scrub(1);
  assert.deepEqual((await world.scrub(2)).slice(0, 1), ['6-7 lost']);
  assert.deepEqual((await world.scrub(1)).slice(0, 1), ['6-7 lost']);
  assert.equal((await cluster.fetchAndWait(1, 0, 7, '')).errorCode, errorCode.CORRUPT_MESSAGE);
  assert.equal((await cluster.fetchAndWait(1, 0, 8, '')).errorCode, 0);
  assert.deepEqual(await accept(world, 1, 6, 6), ['6-7 lost']);
  cluster.usableBytes = 100;
  assert.deepEqual(await accept(world, 1, 6, 7), ['4-7 pending']);
  cluster.usableBytes = 10_000;
  assert.deepEqual(await accept(world, 1, 0, 59), ['6-7 discarded']);
  assert.deepEqual(await accept(world, 2, 6, 7), ['6-7 discarded']);
  for (const offset of [6, 7]) world.committed.delete(offset);
  for (const id of [1, 2]) {
    assert.deepEqual(await world.scrub(id), []);
    assert.deepEqual(await world.consume(id), world.committed);
  }
});

test('no loss is accepted while a replica is down, and the finding survives a restart', async () => {
  const world = await clusterWithRecords();
  const { cluster } = world;
  await cluster.finish(cluster.nodes.get(1)!.writeCheckpoints());
  cluster.kill(2);
  await world.flip(1, 4);
  assert.deepEqual(await world.scrub(1), ['4-5 pending']);
  assert.deepEqual(await accept(world, 1, 4, 5), ['4-5 pending']);
  await cluster.run(300);
  await cluster.finish(cluster.nodes.get(1)!.writeCheckpoints());
  cluster.kill(1);
  await cluster.restart(1);
  await cluster.run(300);
  assert.deepEqual(findingsOf(await world.ask(1)), ['4-5 pending']);
  cluster.usableBytes = 0;
  await cluster.restart(2);
  await cluster.run(3000);
  assert.deepEqual(findingsOf(await world.ask(1)), ['4-5 repaired']);
  assert.deepEqual(await world.consume(1), world.committed);
});

test('accept-loss discards the last batch of an unreplicated log, but not a transaction marker', async () => {
  const world = await clusterWithRecords({ nodes: 1 });
  await world.flip(1, 58);
  assert.deepEqual(await world.scrub(1), ['58-59 lost']);
  assert.deepEqual(await accept(world, 1, 58, 59), ['58-59 discarded']);
  await world.write(['a'], 1);
  await world.end(1, 'abort');
  assert.equal((await world.consume(1)).size, 58);
  await world.flip(1, 61);
  await world.scrub(1);
  assert.deepEqual(await accept(world, 1, 61, 61), ['61-61 lost']);
});

test('a leader with an unrepairable log yields to a verified replica, and is rebuilt when space allows', async () => {
  const world = await clusterWithRecords({ isCompacted: true });
  const { cluster } = world;
  await world.allowRebuilds();
  await world.compact(2);
  await world.garble(1, 4);
  cluster.usableBytes = 100;
  await world.flip(2, 30);
  assert.deepEqual(await world.scrub(1), ['4-5 pending']);
  await world.flip(2, 30);
  assert.deepEqual(await world.scrub(1), ['4-5 rebuilding']);
  const before = world.files(1);
  await cluster.until(() => cluster.state(0).leader === 2, 'the leader yields');
  await cluster.until(
    () => cluster.logger.lines.some(({ message }) => message.includes('until a second copy fits')),
    'the error',
  );
  assert.deepEqual(world.files(1), before);
  cluster.usableBytes = 100_000;
  await cluster.until(() => cluster.state(0).isr.length === 2, 'the replica is in sync');
  assert.deepEqual(await world.consume(1), await world.consume(2));
});

test('segments that are compacted or deleted during a scrub are not reported', async () => {
  for (let delayMs = 0; delayMs < 40; delayMs += 5) {
    const world = await clusterWithRecords({
      nodes: 1,
      isCompacted: true,
      diskMs: 1,
      seed: delayMs,
      properties: { 'millrace.scrub.interval.ms': '100' },
    });
    const { cluster } = world;
    const { log } = await world.replica(1);
    const compacted = world.compact(1);
    await cluster.run(delayMs);
    assert.deepEqual(await world.scrub(1), []);
    await compacted;
    const scrubbed = world.scrub(1);
    await cluster.run(2);
    log.retention.deleteRecordsBefore(45);
    await cluster.finish(completed((done) => log.retention.apply(cluster.clock.wallMs(), done)));
    assert.deepEqual(await scrubbed, []);
    assert.equal((await world.ask(1)).pass!.skippedLogs, 0);
  }
});

test('the background scrub continues from its checkpoint', async () => {
  const properties = { 'millrace.scrub.interval.ms': '1000', 'millrace.scrub.bytes.per.second': '100000' };
  const world = await clusterWithRecords({ nodes: 1, properties });
  const { cluster } = world;
  await cluster.until(() => 'scrub-checkpoint' in cluster.disks.get(1)!.contents(), 'a checkpoint');
  assert.ok((await world.ask(1)).pass!.verifiedBytes > 0);
  cluster.kill(1);
  await cluster.restart(1);
  await cluster.run(1500);
  const { verifiedLogs, verifiedBytes, isRequested } = (await world.ask(1)).pass!;
  assert.deepEqual([verifiedLogs, verifiedBytes, isRequested], [1, 0, false]);
});

for (const [name, cleaned, offset] of [
  ['lacks the tombstone', 2, 2],
  ['still has the record', 1, 0],
] as const) {
  test(`a repair from a replica that ${name} does not resurrect a deleted key`, async () => {
    const world = await ScrubbedCluster.start({ nodes: 2, isCompacted: true, deleteRetentionMs: 0 });
    await world.write(['deleted', 'a']);
    await world.write(['-deleted', 'b']);
    for (let cleaning = 0; cleaning < 2; cleaning++) {
      for (let batch = 0; batch < 30; batch++) await world.write([`k${batch}`]);
      await world.replicated();
      await world.compact(cleaned);
    }
    assert.ok(![...(await world.consume(cleaned)).values()].includes('deleted'));
    const intact = world.files(1);
    await world.flip(1, offset);
    assert.deepEqual(await world.scrub(1), [`${offset}-${offset + 1} repaired`]);
    assert.deepEqual(world.files(1), intact);
    await world.garble(1, offset);
    const before = world.files(1);
    assert.deepEqual(await world.scrub(1), [`${offset}-${offset + 1} pending`]);
    assert.deepEqual(world.files(1), before);
    assert.deepEqual(await accept(world, 1, offset, offset + 1), [`${offset}-${offset + 1} repaired`]);
  });
}

test("accept-loss discards records only if no transaction's outcome would change", async () => {
  for (const lost of ['commit', 'abort', null] as const) {
    for (const next of ['commit', 'abort', null] as const) {
      const world = await ScrubbedCluster.start({ nodes: 1 });
      await world.write(['first'], 1);
      for (let batch = 1; batch < 16; batch++) await world.write(['a']);
      await (lost === null ? world.write(['a']) : world.end(1, lost));
      await world.write(['second'], 1);
      if (next !== null) await world.end(1, next);
      await world.replicated();
      for (const offset of [15, 16]) await world.flip(1, offset);
      await world.scrub(1);
      const isSafe = lost === null || (lost === 'commit' && next === 'commit');
      assert.deepEqual(await accept(world, 1, 15, 16), [`15-16 ${isSafe ? 'discarded' : 'lost'}`], `${lost}, ${next}`);
    }
  }
});
