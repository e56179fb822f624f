/** Segments that are missing, emptied or shortened, and indexes that would cause records to be deleted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed, promised } from '#engine/base/promised.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { isAbandoned } from '#engine/protocol/scrub-report.ts';
import { Scrubber } from '#engine/scrub/scrubber.ts';
import { manifestIn, withManifest } from '../../support/samples/manifests.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { findingsOf, ScrubbedCluster } from '../../support/worlds/scrubbed-cluster.ts';
import { SimulatedDisk } from '../../support/worlds/simulated-disk.ts';

async function clusterWithRecords(choices: Parameters<typeof ScrubbedCluster.start>[0] = {}) {
  const world = await ScrubbedCluster.start({ nodes: 2, ...choices });
  await world.write(['aborted'], 1);
  for (let batch = 0; batch < 36; batch++) {
    await world.write(['same', `k${batch}`]);
    if (batch === 14) await world.end(1, 'abort');
  }
  await world.replicated();
  return world;
}

/** Each changes the files of the segment whose `.log` is at `path`. */
const damages: Record<string, (files: Record<string, Uint8Array>, path: string, world: ScrubbedCluster) => void> = {
  removed: (files, path) => delete files[path],
  emptied: (files, path) => (files[path] = new Uint8Array(0)),
  'cut between batches': (files, path, world) =>
    (files[path] = files[path]!.subarray(0, world.batches(1).filter((batch) => batch.path === path)[2]!.at)),
  'cut inside a batch': (files, path) => (files[path] = files[path]!.subarray(0, 250)),
  'removed with its indexes': (files, path) => {
    for (const name of Object.keys(files)) if (name.startsWith(path.slice(0, -3))) delete files[name];
  },
};

for (const [name, damage] of Object.entries(damages)) {
  for (const [at, isCompacted] of [
    [0, false],
    [1, false],
    [1, true],
  ] as const) {
    test(`segment ${at} of a ${isCompacted ? 'compacted' : 'plain'} log is not skipped if it is ${name}`, async () => {
      const world = await clusterWithRecords({ isCompacted });
      const { cluster } = world;
      const intact = world.files(1);
      cluster.kill(2);
      await world.restartWith(1, (files) => damage(files, intact[at]![0], world));
      await world.restartWith(1, () => {});
      assert.equal((await world.replica(1)).log.logStartOffset, 0);
      await assert.rejects(world.consume(1), { reason: 'corrupt' });
      assert.match((await world.scrub(1)).join(), /^\d+-\d+ pending$/);
      await cluster.restart(2);
      assert.match((await world.scrub(1)).join(), /^\d+-\d+ repaired/);
      assert.deepEqual(await world.consume(1), world.committed);
      assert.deepEqual(await world.scrub(1), []);
    });
  }
}

test('a missing segment is repaired when its log is opened, and the log keeps the mark that it has no gaps', async () => {
  const world = await clusterWithRecords();
  const stored = () => {
    // A repair revokes the log's journal entries.
    const { journalId: _, ...manifest } = manifestIn(world.cluster.disks.get(1)!.contents(), 'orders-0')!;
    return { segments: world.files(1), manifest };
  };
  const intact = stored();
  await world.restartWith(1, (files) => delete files[intact.segments[1]![0]]);
  await world.cluster.run(600);
  assert.deepEqual(stored(), intact);
});

test('recovery of a compacted log takes no gap for harmless that the indexes contradict', async () => {
  for (const name of ['removed', 'emptied']) {
    const world = await clusterWithRecords({ isCompacted: true });
    for (const id of [1, 2]) await world.compact(id);
    for (let batch = 0; batch < 36; batch++) await world.write([`late${batch}`]);
    await world.replicated();
    await world.restartWith(2, (files) => {
      damages[name]!(files, world.files(2).at(-2)![0], world);
      for (const path of Object.keys(files)) if (/^(recovery|replication)-/.test(path)) delete files[path];
    });
    await world.replicated();
    assert.deepEqual(await world.consume(2), await world.consume(1));
  }
});

test('a missing first segment is found although compaction has just replaced it', async () => {
  const world = await clusterWithRecords({ isCompacted: true });
  for (const id of [1, 2]) await world.compact(id);
  const intact = await world.consume(1);
  await world.restartWith(1, (files) => {
    delete files[world.files(1)[0]![0]];
    files['orders-0/leader-epoch-checkpoint'] = new Uint8Array(0);
  });
  await world.scrub(1);
  assert.deepEqual(await world.consume(1), intact);
});

const epochsPath = 'orders-0/leader-epoch-checkpoint';

for (const isCompacted of [false, true]) {
  test(`the first segment of a ${isCompacted ? 'compacted' : 'plain'} log is repaired if it vanishes with the leader epochs`, async () => {
    const world = await clusterWithRecords({ isCompacted });
    const { cluster } = world;
    const intact = world.files(2);
    cluster.kill(2);
    await world.restartWith(1, (files) => {
      damages['removed with its indexes']!(files, intact[0]![0], world);
      delete files[epochsPath];
    });
    const { log } = await world.replica(1);
    await cluster.finish(completed((done) => log.flush(done)));
    await world.restartWith(1, () => {});
    assert.equal((await world.replica(1)).log.logStartOffset, 0);
    await cluster.restart(2);
    assert.match((await world.scrub(1)).join(), /^0-\d+ repaired/);
    assert.deepEqual(await world.consume(1), world.committed);
    assert.deepEqual(world.files(2), intact);
    await world.write(['late']);
    await world.replicated();
    assert.equal(world.files(1, /leader-epoch-checkpoint$/).length, 1);
  });
}

test('retention causes no warning if the leader epochs and the checkpoint of the log start offset are lost', async (t) => {
  const world = await clusterWithRecords({ retentionMs: 60_000 });
  const { cluster } = world;
  for (const id of [1, 2]) {
    const { log } = await world.replica(id);
    await cluster.finish(completed((done) => log.retention.apply(cluster.clock.wallMs() + 70_000, done)));
  }
  const startOffset = (await world.replica(1)).log.logEndOffset;
  await world.write(['late']);
  await world.replicated();
  const spies = (['warn', 'error'] as const).map((level) => t.mock.method(MemoryLogger.prototype, level));
  await world.restartWith(1, (files) => {
    for (const path of Object.keys(files)) if (/^log-start-|\.deleted$|leader-epoch-/.test(path)) delete files[path];
  });
  const { log } = await world.replica(1);
  await cluster.until(() => log.logStartOffset === startOffset, 'the log start offset is raised');
  assert.deepEqual(await world.scrub(1), []);
  const messages = spies.flatMap(({ mock }) => mock.calls.map(({ arguments: [, message] }) => message));
  assert.deepEqual(messages, []);
  await cluster.finish(completed((done) => log.flush(done)));
  assert.equal(world.files(1, /leader-epoch-checkpoint$/).length, 1);
});

/** Another broker has written the log, so that no manifest shows whether the gap is damage. */
function leaveUnknownGap(files: Record<string, Uint8Array>, world: ScrubbedCluster): void {
  damages['removed with its indexes']!(files, world.files(1)[1]![0], world);
  Object.assign(files, withManifest(files, null, 'orders-0'));
}

test('an unknown gap in a compacted log is damage only if another replica has a current record there', async () => {
  for (const isSuperseded of [true, false]) {
    const world = await ScrubbedCluster.start({ nodes: 2, isCompacted: true });
    for (let batch = 0; batch < 40; batch++) await world.write([isSuperseded ? 'same' : `k${batch}`]);
    await world.replicated();
    await world.restartWith(1, (files) => leaveUnknownGap(files, world));
    assert.match((await world.scrub(1)).join(), isSuperseded ? /^$/ : /^\d+-\d+ repaired$/);
    assert.equal((await world.consume(1)).size < 40, isSuperseded);
  }
});

test('a follower that has copied a gap fills it from another replica', async (t) => {
  const world = await clusterWithRecords({ nodes: 3 });
  const { cluster } = world;
  // The leader's own repair is held up.
  const { mock } = t.mock.method(Scrubber.prototype, 'suspect', () => {});
  await world.restartWith(1, (files) => leaveUnknownGap(files, world));
  await world.replica(1);
  cluster.nodes.get(1)!.shards[0]!.scrubbing.scrubber!.close();
  mock.restore();
  const follower = await world.replica(3);
  await cluster.finish(completed((done) => follower.log.truncateFully(0, done)));
  follower.logChanged('truncated');
  await cluster.run(2000, 5);
  assert.match(findingsOf(await world.ask(3)).join(), /^\d+-\d+ repaired/);
  assert.deepEqual(await world.consume(3), world.committed);
});

test('first segments that no replica has, and that left no index, count as deleted', async () => {
  const world = await clusterWithRecords({ nodes: 1 });
  await world.restartWith(1, (files) => damages['removed with its indexes']!(files, world.files(1)[0]![0], world));
  assert.deepEqual(await world.scrub(1), []);
  assert.equal((await world.replica(1)).log.logStartOffset, world.batches(1)[0]!.offset);
});

test('compaction does not hide a shortened segment', async () => {
  const world = await clusterWithRecords({ isCompacted: true });
  world.cluster.kill(2);
  await world.restartWith(1, (files) => damages['cut between batches']!(files, world.files(1)[0]![0], world));
  const before = world.files(1);
  await world.compact(1);
  assert.deepEqual(world.files(1), before);
});

test('compaction does not trust a transaction index that contradicts the markers', async () => {
  const world = await clusterWithRecords({ nodes: 1, isCompacted: true });
  const [path, index] = world.files(1, /\.txnindex$/)[0]!;
  // The entry now names another producer.
  await world.restartWith(1, (files) => (files[path] = index.with(9, 3)));
  const before = world.files(1);
  await world.compact(1);
  assert.deepEqual(world.files(1), before);
});

test('an emptied transaction index is rebuilt when it is first read', async () => {
  const world = await clusterWithRecords({ nodes: 1 });
  await world.restartWith(1, (files) => (files[world.files(1, /\.txnindex$/)[0]![0]] = new Uint8Array(0)));
  await world.cluster.fetchAndWait(1, 0, 31, '');
  await world.cluster.run(100);
  assert.deepEqual(await world.consume(1), world.committed);
});

const timeIndexDamages: Record<string, (index: Uint8Array) => Uint8Array> = {
  'has a flipped bit': (index) => index.with(-8, index.at(-8)! & (index.at(-8)! - 1)),
  'has lost its last entries': (index) => index.subarray(0, 12),
};

for (const [name, damage] of Object.entries(timeIndexDamages)) {
  test(`retention keeps a young segment whose time index ${name}`, async () => {
    const world = await ScrubbedCluster.start({ nodes: 1, retentionMs: 2000 });
    const { cluster } = world;
    for (let batch = 0; batch < 20; batch++) {
      if (batch === 6) cluster.clock.advance(3000);
      await world.write(['a']);
    }
    await world.replicated();
    const [path, index] = world.files(1, /\.timeindex$/)[0]!;
    await world.restartWith(1, (files) => (files[path] = damage(index)));
    const { log } = await world.replica(1);
    const retain = (nowMs: number) => cluster.finish(promised<number>((done) => log.retention.apply(nowMs, done)));
    assert.equal(await retain(cluster.clock.wallMs()), 0);
    await cluster.run(300);
    assert.equal(await retain(cluster.clock.wallMs() + 3000), 2);
  });
}

test('a scrub finds a time index that has lost its last entries', async () => {
  const world = await ScrubbedCluster.start({ nodes: 1 });
  for (let batch = 0; batch < 20; batch++) {
    world.cluster.clock.advance(1);
    await world.write(['a']);
  }
  await world.replicated();
  const [path, index] = world.files(1, /\.timeindex$/)[0]!;
  await world.restartWith(1, (files) => (files[path] = index.subarray(0, 12)));
  assert.match((await world.scrub(1)).join(), /^0-\d+ repaired$/);
  assert.deepEqual(world.files(1, /\.timeindex$/)[0], [path, index]);
});

test('a segment that cannot be repaired expires with the next one', async () => {
  const world = await clusterWithRecords({ nodes: 1, retentionMs: 60_000 });
  const { cluster } = world;
  const [path] = world.files(1)[1]!;
  const { offset } = world.batches(1).find((batch) => batch.path === path)!;
  await world.restartWith(1, (files) => delete files[path]);
  const { log } = await world.replica(1);
  await cluster.finish(completed((done) => log.retention.apply(cluster.clock.wallMs(), done)));
  assert.match((await world.scrub(1)).join(), new RegExp(`^${offset}-\\d+ lost$`));
  assert.equal((await cluster.fetchAndWait(1, 0, offset, '')).errorCode, errorCode.CORRUPT_MESSAGE);
  await cluster.finish(completed((done) => log.retention.apply(cluster.clock.wallMs() + 70_000, done)));
  assert.equal(log.logStartOffset, log.logEndOffset);
  assert.deepEqual(await world.scrub(1), []);
});

for (const name of ['removed', 'emptied', 'removed with its indexes']) {
  for (const [nodes, isCompacted] of [
    [1, false],
    [2, true],
  ] as const) {
    test(`the log start passes old segments if each is ${name} on all ${nodes} replicas`, async () => {
      const world = await clusterWithRecords({ nodes, isCompacted });
      const { cluster } = world;
      const paths = world.files(1).map(([path]) => path);
      const { offset } = world.batches(1).find(({ path }) => path === paths[2])!;
      const removeOldest = (files: Record<string, Uint8Array>): void => {
        for (const path of paths.slice(0, 2)) damages[name]!(files, path, world);
      };
      if (nodes === 2) cluster.kill(2);
      await world.restartWith(1, removeOldest);
      if (nodes === 2) {
        assert.equal((await cluster.fetchAndWait(1, 0, 0, '')).errorCode, errorCode.KAFKA_STORAGE_ERROR);
        const files = { ...cluster.disks.get(2)!.contents() };
        removeOldest(files);
        cluster.disks.set(2, new SimulatedDisk({ root: cluster.disks.get(2)!.root, files }));
        await cluster.restart(2);
        await world.scrub(1);
      }
      const { log } = await world.replica(1);
      await cluster.until(() => log.logStartOffset === offset, 'the log start offset is raised');
      assert.deepEqual(await world.consume(1), new Map([...world.committed].filter(([at]) => at >= offset)));
      await cluster.run(100);
      assert.equal((await world.ask(1)).corruptions.some(isAbandoned), isCompacted);
      assert.deepEqual(await world.scrub(1), []);
    });
  }
}

test('a follower rejoins the ISR if its leader epochs name one that has not begun', async () => {
  const world = await clusterWithRecords();
  const { cluster } = world;
  await world.restartWith(2, (files) => {
    files[epochsPath] = Buffer.from('0\n2\n0 0\n9 16\n');
    cluster.fence(2);
  });
  await cluster.until(() => cluster.state(0).isr.length === 2, 'the replica is in sync');
  await world.replicated();
  assert.deepEqual(await world.consume(2), world.committed);
});
