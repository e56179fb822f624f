/** Repairs that a reader starts, and the sources that they use. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { toDiskError } from '#engine/io/disk/errors.ts';
import { strayDirectoryName } from '#engine/log/files/file-names.ts';
import { freshMs } from '#engine/log/state/trusted-records.ts';
import { pausedMaxBytes } from '#engine/replica/following/fetcher-session.ts';
import { deleteRecordsBefore } from '#engine/replica/partition/delete-records.ts';
import { clusterTopic } from '../../support/worlds/replica-cluster.ts';
import { findingsOf, ScrubbedCluster } from '../../support/worlds/scrubbed-cluster.ts';

async function clusterWithRecords(choices: Parameters<typeof ScrubbedCluster.start>[0] = {}) {
  const world = await ScrubbedCluster.start({ nodes: 2, ...choices });
  await world.write(['aborted'], 1);
  await world.end(1, 'abort');
  for (let batch = 0; batch < 30; batch++) await world.write(['same', `k${batch}`]);
  await world.replicated();
  return world;
}

/** Collects the offsets for which the replica asks for a verification. */
async function watchSuspicions(world: ScrubbedCluster, id: number): Promise<number[]> {
  const offsets: number[] = [];
  (await world.replica(id)).host.suspectLog = (_log, offset) => offsets.push(offset);
  return offsets;
}

test('the errors with which Linux reports a bad sector count as EIO', () => {
  const codeOf = (code: string) => toDiskError(Object.assign(new Error(code), { code }), 'read', 'file').code;
  assert.deepEqual(['ENODATA', 'EILSEQ', 'EBADMSG', 'ENOMEM'].map(codeOf), ['EIO', 'EIO', 'EIO', 'EOTHER']);
});

test('a batch that a consumer would get is repaired, and an intact one starts no repair', async () => {
  const world = await clusterWithRecords();
  const { cluster } = world;
  await cluster.run(freshMs + 1, 500);
  await world.flip(1, 6);
  await cluster.fetchAndWait(1, 0, 4, '');
  await cluster.run(250, 50);
  assert.deepEqual(findingsOf(await world.ask(1)), ['6-7 repaired']);
  const suspicions = await watchSuspicions(world, 1);
  assert.deepEqual(await world.consume(1), world.committed);
  assert.deepEqual(suspicions, []);
});

const shortIdleTime = { 'millrace.partition.idle.ms': '100', 'replica.fetch.backoff.ms': '1000' };

test('a leader that is closed between the attempts of a follower repairs the batch that the follower rejects', async () => {
  const world = await clusterWithRecords({ nodes: 3, properties: shortIdleTime });
  const { cluster } = world;
  cluster.kill(2);
  cluster.fence(2);
  await cluster.run(20);
  const offset = (await world.replica(1)).log.logEndOffset;
  for (let batch = 0; batch < 3; batch++) await world.write(['late']);
  await cluster.run(100);
  await world.flip(1, offset + 1);
  await cluster.run(1500);
  await cluster.restart(2);
  await cluster.until(() => cluster.state(0).isr.length === 3, 'the follower is in sync');
  assert.deepEqual(findingsOf(await world.ask(1)), [`${offset + 1}-${offset + 1} repaired`]);
  assert.deepEqual(await world.consume(2), world.committed);
});

test('a leader that is closed between the attempts of a consumer repairs the batch that it keeps fetching', async () => {
  const world = await clusterWithRecords({ properties: shortIdleTime });
  await world.flip(1, 6);
  for (let attempt = 0; attempt < 5; attempt++) {
    await world.cluster.fetchAndWait(1, 0, 4, '');
    await world.cluster.run(1500);
  }
  assert.deepEqual(findingsOf(await world.ask(1)), ['6-7 repaired']);
});

test('a paused follower is no evidence, and another one that is stuck is checked less and less often', async () => {
  for (const maxBytes of [pausedMaxBytes, 2000]) {
    const world = await clusterWithRecords({ properties: { 'replica.fetch.max.bytes': String(maxBytes) } });
    const suspicions = await watchSuspicions(world, 1);
    const { log } = await world.replica(2);
    log.stage = () => {};
    log.submit = (done) => world.cluster.clock.schedule(250, () => done(null));
    await world.write(['a']);
    await world.cluster.run(9000, 50);
    assert.equal(suspicions.length, maxBytes === pausedMaxBytes ? 0 : 2);
  }
});

for (const [id, suffix, at] of [
  [1, 'log', 1],
  [2, 'log', -1],
  [2, 'txnindex', 0],
] as const) {
  test(`a .${suffix} file that vanishes under node ${id} is noticed and restored`, async () => {
    const world = await clusterWithRecords();
    const { cluster } = world;
    const [path, bytes] = world.files(id, new RegExp(`\\.${suffix}$`)).at(at)!;
    const disk = cluster.disks.get(id)!;
    await completed((done) => disk.remove(path, done));
    cluster.clock.advance(60_000);
    cluster.nodes.get(id)!.tick();
    await cluster.run(600, 5);
    assert.deepEqual(disk.contents()[path], bytes);
    assert.deepEqual(await world.consume(id), world.committed);
  });
}

test('unreadable or zeroed small files do not keep a log from opening', async () => {
  const world = await clusterWithRecords();
  await world.restartWith(
    1,
    () => {},
    ({ kind, path }) =>
      kind === 'readFile' && /^orders-0.*(metadata|checkpoint|snapshot|\.index)$/.test(path) ? { code: 'EIO' } : null,
  );
  assert.deepEqual(await world.consume(1), world.committed);
  await world.restartWith(1, (files) => (files['orders-0/partition.metadata'] = new Uint8Array(45)));
  assert.deepEqual(await world.consume(1), world.committed);
});

test('one whole replica is enough for a compacted partition', async () => {
  const world = await ScrubbedCluster.start({
    nodes: 3,
    isCompacted: true,
    properties: { 'min.insync.replicas': '2' },
  });
  const { cluster } = world;
  await world.allowRebuilds();
  for (const compacting of [2, 3]) {
    for (let batch = 0; batch < 24; batch++) await world.write(['same', `k${batch}-${compacting}`, `k${batch}`]);
    await world.replicated();
    await world.compact(compacting);
  }
  await world.garble(1, 6);
  await world.garble(2, 30);
  assert.deepEqual(await world.scrub(1), ['6-8 rebuilding']);
  await cluster.until(() => cluster.state(0).leader !== 1, 'the leader resigns');
  await world.scrub(2);
  await cluster.until(() => cluster.state(0).isr.length === 3, 'all are in sync');
  const keys = new Set(world.committed.values());
  for (const id of [1, 2, 3]) assert.deepEqual(new Set((await world.consume(id)).values()), keys);
});

for (const [id, isSameTopic] of [
  [1, true],
  [2, true],
  [2, false],
] as const) {
  test(`a stray log of ${isSameTopic ? 'the' : 'an earlier'} topic on node ${id} is ${isSameTopic ? 'a' : 'no'} source`, async () => {
    const world = await clusterWithRecords();
    const stray = strayDirectoryName(clusterTopic, 0, '0'.repeat(32));
    // The stray log is corrupt itself, before the batch that is needed.
    const copied = world.files(id, /\.log$|metadata$/);
    copied[0]![1].fill(0, 0, 100);
    await world.restartWith(id, (files) => {
      for (const [path, bytes] of copied) files[path.replace(`${clusterTopic}-0`, stray)] = bytes;
      if (!isSameTopic) files[`${stray}/partition.metadata`]!.set(Buffer.from('other'), 22);
    });
    for (const damaged of [1, 2]) await world.garble(damaged, 6);
    assert.deepEqual(await world.scrub(1), [isSameTopic ? '6-7 repaired' : '6-7 lost']);
    if (isSameTopic) assert.deepEqual(await world.consume(1), world.committed);
  });
}

for (const name of ['log.cleaned', 'timeindex.cleaned', 'log.swap', 'index.swap']) {
  test(`a .${name} file that vanishes during a compaction takes no directory offline, and loses no key`, async () => {
    const world = await clusterWithRecords({ isCompacted: true });
    const { cluster } = world;
    await world.allowRebuilds();
    const disk = cluster.disks.get(1)!;
    const rename = disk.rename.bind(disk);
    let isRemoved = false;
    disk.rename = (from, to, done) => {
      if (isRemoved || !from.endsWith(`.${name}`)) return rename(from, to, done);
      isRemoved = true;
      return disk.remove(from, () => rename(from, to, done));
    };
    await world.compact(1).catch((error: Error) => assert.match(error.message, /ENOENT/));
    assert.deepEqual([isRemoved, disk.isOnline()], [true, true]);
    await world.scrub(1);
    await cluster.run(100);
    await cluster.until(() => cluster.state(0).isr.length === 2, 'both are in sync');
    await world.compact(1);
    assert.deepEqual(new Set((await world.consume(1)).values()), new Set(world.committed.values()));
    assert.deepEqual(world.files(1, /\.(swap|cleaned)$/), []);
  });
}

test('a repair that meets unknown damage in another segment has that repaired first', async () => {
  const world = await clusterWithRecords();
  const [[first], [second]] = world.files(1);
  // The copy then lacks some offsets of the segment, so the repair checks the transactions of the whole log.
  deleteRecordsBefore(await world.replica(1), 6, 1000, () => {});
  await world.cluster.run(1000);
  for (const offset of world.committed.keys()) if (offset < 6) world.committed.delete(offset);
  await world.restartWith(1, (files) => {
    files[first] = new Uint8Array(0);
    files[second].fill(0xa5);
  });
  await world.cluster.run(10_000);
  assert.deepEqual(await world.consume(1), world.committed);
});

test('a replica that has lost its first segment and its epochs does not take the records for lost', async () => {
  const world = await clusterWithRecords();
  const { cluster } = world;
  const [[first]] = world.files(2);
  cluster.fence(2);
  await cluster.run(20);
  // The replica stays out of the ISR, where only leader epochs identify a copy.
  cluster.controller.unfence = () => {};
  await world.restartWith(2, (files) => {
    delete files[first];
    delete files[`${clusterTopic}-0/leader-epoch-checkpoint`];
  });
  await world.scrub(2);
  assert.equal((await world.replica(2)).log.logStartOffset, 0);
  Reflect.deleteProperty(cluster.controller, 'unfence');
  cluster.controller.unfence(2);
  cluster.publish();
  await cluster.until(() => cluster.state(0).isr.length === 2, 'the replica is in sync');
  await cluster.run(100);
  await world.scrub(2);
  assert.deepEqual(await world.consume(2), world.committed);
});
