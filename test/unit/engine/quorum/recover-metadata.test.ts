/** Voters 1 and 2 have committed records that voter 3 lacks, and then the files of voter 1 are damaged. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DiskErrorCode } from '#engine/base/disk.ts';
import { completed } from '#engine/base/promised.ts';
import { flushCheckpointFileName } from '#engine/quorum/flush-checkpoint.ts';
import { lossConsentPath } from '#engine/quorum/loss-monitor.ts';
import { quorumStateCopyName } from '#engine/quorum/quorum-state-file.ts';
import { lossMarkerName } from '#engine/quorum/raft-startup.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { SimulatedDisk } from '../../../support/worlds/simulated-disk.ts';
import { DriverQuorum, ids } from './driver-quorum.ts';

type Files = Record<string, Uint8Array>;
const defer = (_: object, run: () => void) => void setImmediate(run);

async function commit(quorum: DriverQuorum, value: string, count: number): Promise<void> {
  const leader = await quorum.elected();
  for (let index = 0; index < count; index++) quorum.append(leader, `k${index}`, value);
  quorum.append(leader, 'last', value);
  await quorum.until(() => quorum.agree(value));
}

async function history(bytesBetweenSnapshots: number) {
  const quorum = new DriverQuorum(bytesBetweenSnapshots);
  for (const id of ids) await quorum.start(id);
  await commit(quorum, 'old', 2);
  await quorum.stop(3);
  await commit(quorum, 'middle', 40);
  await commit(quorum, 'new', 12);
  await quorum.wait(200);
  const images = () => ids.map((id) => quorum.disks.get(id)!.copy().contents());
  const killed = images();
  for (const id of [1, 2]) await quorum.stop(id);
  return { killed, stopped: images() };
}

const plain = await history(1 << 20);
const withSnapshots = await history(3_000);

function quorumOf(
  images: readonly Files[],
  change: (files: Files) => unknown,
  code: DiskErrorCode = 'EIO',
  changedIds = [1],
): DriverQuorum {
  const quorum = new DriverQuorum(1 << 20);
  for (const id of ids) {
    const files = structuredClone(images[id - 1]!);
    const unreadable = changedIds.includes(id) ? change(files) : undefined;
    const disk: SimulatedDisk = new SimulatedDisk({
      files,
      defer,
      fault: ({ kind, path }) =>
        kind.startsWith('read') && bad !== undefined && disk.nodeAt(path) === bad ? { code } : null,
    });
    const bad = typeof unreadable === 'string' ? disk.nodeAt(unreadable) : undefined;
    quorum.disks.set(id, disk);
  }
  return quorum;
}

const pathsOf = (files: Files, suffix: string) =>
  Object.keys(files)
    .filter((path) => path.endsWith(suffix))
    .sort();
const last = (files: Files, suffix: string) => pathsOf(files, suffix).at(-1)!;
const remove = (files: Files, ...paths: string[]) => paths.map((path) => delete files[path]);
const cut = (files: Files, path: string, bytes: number) =>
  Object.assign(files, { [path]: files[path]!.slice(0, bytes) });
const zeroPage = (files: Files) => files[pathsOf(files, '.log')[0]!]!.fill(0, 512, 1024);

/** A change that returns a path makes that file unreadable. */
const stateDamages: Record<string, (files: Files) => unknown> = {
  'a garbled quorum-state': (files) => files[last(files, 'quorum-state')]!.fill(120, 5, 30),
  'a missing quorum-state': (files) => remove(files, last(files, 'quorum-state')),
  'an unreadable quorum-state': (files) => last(files, 'quorum-state'),
};
const damages: Record<string, (files: Files) => unknown> = {
  'a zeroed page': zeroPage,
  'a zeroed end': (files) => files[last(files, '.log')]!.fill(0, 100),
  'a truncated segment': (files) => cut(files, last(files, '.log'), 100),
  'an emptied segment': (files) => cut(files, last(files, '.log'), 0),
  'a missing first segment': (files) => remove(files, pathsOf(files, '.log')[0]!),
  'a missing middle segment': (files) => remove(files, pathsOf(files, '.log')[1]!),
  'a missing directory': (files) => remove(files, ...pathsOf(files, '').filter((path) => path.includes('/'))),
  'an unreadable segment': (files) => last(files, '.log'),
  ...Object.fromEntries(
    Object.entries(stateDamages).map(([name, damage]) => [
      `${name} and no copy of it`,
      (files: Files) => remove(files, quorumStateCopyName) && damage(files),
    ]),
  ),
};

async function assertWaitsAndRecovers(quorum: DriverQuorum): Promise<void> {
  // The second start finds files that look whole.
  await quorum.start(1);
  await quorum.stop(1);
  for (const id of [1, 3]) await quorum.start(id);
  await quorum.wait(13_000);
  assert.equal(quorum.leader, undefined);
  const { driver, logger } = quorum.nodes.get(1)!;
  assert.equal(driver.hasLoss, true);
  assert.match(JSON.stringify(logger.lines), /millrace node accept-metadata-loss \/simulated/);
  await quorum.start(2);
  await quorum.until(() => quorum.agree('new') && !driver.hasLoss);
  await quorum.stop(1);
  await quorum.start(1);
  assert.equal(quorum.nodes.get(1)!.driver.hasLoss, false);
}

test('a read that fails for lack of memory stops the start, and is not taken for lost metadata', async () => {
  for (const suffix of ['.log', '.checkpoint', 'quorum-state', flushCheckpointFileName]) {
    const quorum = quorumOf(withSnapshots.killed, (files) => last(files, suffix), 'EOTHER');
    const names = () => Object.keys(quorum.disks.get(1)!.contents()).sort();
    const before = names();
    await assert.rejects(quorum.start(1), { code: 'EOTHER' }, suffix);
    assert.deepEqual(names(), before, suffix);
  }
});

for (const [name, damage] of Object.entries(damages)) {
  test(`a voter with ${name} elects no leader that lacks its records`, async () => {
    await assertWaitsAndRecovers(quorumOf(plain.killed, damage));
  });
  test(`${name} is noticed after a clean stop of a release that writes no flush checkpoint`, async () => {
    const quorum = quorumOf(plain.stopped, (files) => {
      remove(files, flushCheckpointFileName);
      files['.kafka_cleanshutdown'] = new Uint8Array(0);
      return damage(files);
    });
    await quorum.start(1);
    assert.equal(quorum.nodes.get(1)!.driver.hasLoss, true);
  });
}

test('damaged snapshots are set aside, and the state is fetched from the leader', async () => {
  const garble = (files: Files) => pathsOf(files, '.checkpoint').map((path) => files[path]!.fill(7, 200, 300));
  const quorum = quorumOf(withSnapshots.stopped, (files) => [garble(files), remove(files, pathsOf(files, '.log')[0]!)]);
  await assertWaitsAndRecovers(quorum);
  assert.match(Object.keys(quorum.disks.get(1)!.contents()).join(), /stray-1\/[\d-]+\.checkpoint/);
});

test('an old segment that has come back before a snapshot is set aside, and the later ones stay', async () => {
  let segments: string[] = [];
  const quorum = quorumOf(withSnapshots.stopped, (files) => {
    const [first] = pathsOf(plain.stopped[0]!, '.log');
    const baseOffsetOf = (path: string) => Number(/\/(\d{20})/.exec(path)![1]);
    const snapshotOffset = baseOffsetOf(last(files, '.checkpoint'));
    const kept = pathsOf(files, '.log').findLast((path) => baseOffsetOf(path) <= snapshotOffset)!;
    remove(files, ...pathsOf(files, '.log').filter((path) => path < kept));
    segments = pathsOf(files, '.log');
    files[first!] = plain.stopped[0]![first!]!.slice(0, 100);
  });
  await quorum.start(1);
  assert.equal(quorum.nodes.get(1)!.driver.hasLoss, false);
  const stray = '__cluster_metadata-0/stray-1/00000000000000000000.log';
  assert.deepEqual(pathsOf(quorum.disks.get(1)!.contents(), '.log'), [...segments, stray]);
  await quorum.start(3);
  await quorum.until(() => quorum.agree('new'));
});

test('a damaged voter keeps what it cuts off, and votes for a candidate with all that it can have had', async () => {
  for (const images of [plain.killed, plain.stopped]) {
    const quorum = quorumOf(images, zeroPage);
    const before = quorum.disks.get(1)!.copy().contents();
    for (const id of [1, 2]) await quorum.start(id);
    assert.equal((await quorum.elected()).driver.nodeId, 2);
    await quorum.until(() => quorum.agree('new'));
    const after = quorum.disks.get(1)!.contents();
    for (const path of pathsOf(before, '.log')) assert.deepEqual(after[path.replace('/', '/stray-1/')], before[path]);
  }
});

test('a quorum forms without the lost records once an operator accepts the loss', async () => {
  const quorum = quorumOf(plain.stopped, zeroPage);
  for (const id of [1, 3]) await quorum.start(id);
  const disk = quorum.disks.get(1)!;
  await completed((done) => disk.replaceFile(lossConsentPath, new Uint8Array(0), done));
  await commit(quorum, 'after', 1);
  assert.equal(disk.nodeAt(lossConsentPath), undefined);
});

test('a voter with only a torn last write has no loss, and sets nothing aside', async () => {
  const quorum = quorumOf(plain.killed, (files) => {
    const path = last(files, '.log');
    files[path] = Uint8Array.of(...files[path]!, ...files[path]!.subarray(0, 70));
  });
  for (const id of [1, 3]) await quorum.start(id);
  assert.deepEqual(
    pathsOf(quorum.disks.get(1)!.contents(), '').filter((path) => path.includes('stray')),
    [],
  );
  assert.equal((await quorum.elected()).driver.nodeId, 1);
});

test('two of three voters elect a leader after a power failure of all, and keep what was committed', async () => {
  for (let seed = 1; seed <= 12; seed++) {
    const random = new SeededRandom(seed);
    const quorum = quorumOf(plain.stopped, () => {});
    for (const id of ids) await quorum.start(id);
    await commit(quorum, 'before', 1);
    const leader = await quorum.elected();
    for (let index = 0; index < 30; index++) quorum.append(leader, 'pending', 'x'.repeat(200));
    let turns = random.below(60);
    await quorum.until(() => turns-- === 0);
    const next = new DriverQuorum(1 << 20);
    for (const id of ids) next.disks.set(id, quorum.disks.get(id)!.crash({ random }, { defer }));
    for (const id of ids) await quorum.stop(id);
    for (const id of ids) if (id !== 1 + (seed % 3)) await next.start(id);
    await next.wait(10_000);
    await next.until(() => next.agree('before'));
  }
});

test('a leader whose snapshot goes bad while it runs writes a new one for the follower', async () => {
  const quorum = quorumOf(withSnapshots.stopped, () => {});
  for (const id of [1, 2]) await quorum.start(id);
  const leader = await quorum.elected();
  const disk = quorum.disks.get(leader.driver.nodeId)!;
  const file = disk.file(last(disk.contents(), '.checkpoint'));
  await completed((done) => disk.write(file, 200, [new Uint8Array(100)], done));
  await quorum.start(3);
  await quorum.until(() => quorum.agree('new'));
  assert.match(JSON.stringify(leader.logger.lines), /a metadata snapshot is damaged/);
});

const onAll = (images: readonly Files[], change: (files: Files) => unknown) => quorumOf(images, change, 'EIO', ids);
const alerts = (quorum: DriverQuorum) => ids.filter((id) => quorum.disks.get(id)!.nodeAt(lossMarkerName) !== undefined);

async function startAndWait(quorum: DriverQuorum, started = ids): Promise<void> {
  for (const id of started) await quorum.start(id);
  await quorum.wait(20_000);
}

for (const [name, damage] of Object.entries(stateDamages)) {
  test(`two voters elect a leader although all have ${name}`, async () => {
    const quorum = onAll(plain.killed, damage);
    for (const id of [1, 3]) await quorum.start(id);
    await quorum.until(() => quorum.agree('new'));
    assert.deepEqual(alerts(quorum), []);
  });
}

test('the removal of quorum-state does not erase a recorded loss', async () => {
  const quorum = quorumOf(plain.killed, damages['a truncated segment']!);
  await quorum.start(1);
  await quorum.stop(1);
  await completed((done) => quorum.disks.get(1)!.remove('__cluster_metadata-0/quorum-state', done));
  await assertWaitsAndRecovers(quorum);
});

test('voters that have all lost their votes wait for an absent one, and then elect the best log', async () => {
  const quorum = onAll(plain.killed, (files) => remove(files, quorumStateCopyName, last(files, 'quorum-state')));
  await startAndWait(quorum, [1, 3]);
  assert.equal(quorum.leader, undefined);
  assert.match(quorum.nodes.get(1)!.driver.losses.warnings.join(), /waits for a leader or for node 2\./);
  await startAndWait(quorum, [2]);
  assert.ok(quorum.agree('new'));
  assert.deepEqual(alerts(quorum), []);
});

test('two damaged voters follow the intact one without an alert, once all have reported', async () => {
  const quorum = quorumOf(plain.killed, damages['a missing directory']!, 'EIO', [1, 3]);
  await startAndWait(quorum);
  assert.ok(quorum.agree('new'));
  assert.deepEqual(alerts(quorum), []);
});

test('if every log is shorter than it was, the quorum goes on with the longest and raises an alert', async () => {
  const quorum = onAll(plain.killed, damages['an emptied segment']!);
  await startAndWait(quorum);
  await commit(quorum, 'after', 1);
  assert.equal(quorum.leader!.listener.committedState.get('k20'), 'middle');
  const [id] = alerts(quorum);
  const { driver } = quorum.nodes.get(id!)!;
  assert.match(driver.losses.warnings.join(), /ACLs .* delete \/simulated\/metadata-loss/);
  await completed((done) => quorum.disks.get(id!)!.remove(lossMarkerName, done));
  await quorum.until(() => driver.losses.warnings.length === 0);
});

for (const name of ['a zeroed page', 'a missing first segment']) {
  test(`with ${name} on every voter, only an operator gives up the records behind it`, async () => {
    const quorum = quorumOf(plain.killed, damages[name]!, 'EIO', [1, 2]);
    await startAndWait(quorum);
    assert.equal(quorum.leader, undefined);
    assert.match(quorum.nodes.get(1)!.driver.losses.warnings.join(), /has bad records before intact ones/);
    await completed((done) => quorum.disks.get(1)!.replaceFile(lossConsentPath, new Uint8Array(0), done));
    await quorum.elected();
    assert.deepEqual(alerts(quorum), [1]);
  });
}

test('voters with bad records go on without a command once their logs are replaced with an older copy', async () => {
  const quorum = quorumOf(plain.killed, damages['a zeroed page']!, 'EIO', [1, 2]);
  await startAndWait(quorum);
  assert.equal(quorum.leader, undefined);
  const restored = onAll(plain.killed, damages['an emptied segment']!);
  for (const id of [1, 2, 3]) {
    const bytes = quorum.disks.get(id)!.contents()[quorumStateCopyName]!;
    await completed((done) => restored.disks.get(id)!.replaceFile(quorumStateCopyName, bytes, done));
  }
  await startAndWait(restored, [1, 2]);
  await startAndWait(restored, [3]);
  await commit(restored, 'after', 1);
});

const removeVisible = (files: Files) => remove(files, ...Object.keys(files).filter((path) => !path.startsWith('.')));

test('hidden leftovers reveal one emptied voter, but do not stop a new cluster', async () => {
  await assertWaitsAndRecovers(quorumOf(plain.killed, removeVisible));
  const quorum = onAll(plain.killed, removeVisible);
  await startAndWait(quorum);
  await commit(quorum, 'after', 1);
  assert.deepEqual(alerts(quorum), []);
});

test('leftovers of another cluster are no evidence', async () => {
  const quorum = onAll(plain.killed, (files) =>
    remove(files, ...pathsOf(files, '').filter((path) => path.includes('/'))),
  );
  quorum.clusterId = 'AnotherClusterIdOfAllA';
  for (const id of [1, 2]) await quorum.start(id);
  await commit(quorum, 'after', 1);
  assert.deepEqual(alerts(quorum), []);
});
