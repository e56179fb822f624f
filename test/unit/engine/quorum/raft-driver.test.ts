import assert from 'node:assert/strict';
import { test } from 'node:test';
import { metadataLogLimits } from '#engine/base/metadata-limits.ts';
import { MetadataLogError } from '#engine/quorum/metadata-log.ts';
import { configRecord, openNode, testVoter, until } from '../../../support/worlds/metadata-log-fixture.ts';
import { SimulatedDisk, type SimulatedDiskOptions } from '../../../support/worlds/simulated-disk.ts';

const directory = '__cluster_metadata-0';
const voters = [testVoter()];
const later: SimulatedDiskOptions = { defer: (_operation, run) => void setImmediate(run) };

for (const [name, options] of [
  ['synchronous', {}],
  ['asynchronous', later],
] as const) {
  test(`a single voter leads, appends, commits and recovers with ${name} disk I/O`, async () => {
    const disk = new SimulatedDisk(options);
    const first = await openNode(disk, { staticVoters: voters });
    await first.driver.start();
    await until(first, () => first.listener.leads !== null);
    assert.deepEqual(first.listener.events, ['leader 1 epoch 1', 'leads 1']);
    assert.equal(first.driver.highWatermark(), 1);
    const last = first.driver.append(1, [configRecord('a', '1'), configRecord('b', '2')]);
    assert.equal(last, 2);
    assert.equal(first.listener.overlay.length, 2);
    assert.equal(first.listener.committedState.size, 0);
    first.driver.append(1, [configRecord('a', '3')]);
    await until(first, () => first.listener.highWatermark === 4);
    assert.deepEqual(
      [...first.listener.committedState],
      [
        ['a', '3'],
        ['b', '2'],
      ],
    );
    await first.driver.close();
    assert.throws(() => first.driver.append(1, [configRecord('a', '4')]), MetadataLogError);

    const second = await openNode(disk, { staticVoters: voters });
    await second.driver.start();
    await until(second, () => second.listener.leads !== null);
    assert.deepEqual(second.listener.events, ['leader 1 epoch 2', 'leads 2']);
    assert.deepEqual(
      [...second.listener.committedState],
      [
        ['a', '3'],
        ['b', '2'],
      ],
    );
    assert.throws(() => second.driver.append(1, [configRecord('a', '4')]), { reason: 'not-leader' });
    assert.equal(second.driver.append(2, [configRecord('a', '5')]), 5);
  });
}

test('a listener may append from its callbacks, and is never called reentrantly', async () => {
  const node = await openNode(new SimulatedDisk(), { staticVoters: voters });
  const { listener, driver } = node;
  listener.onLeader = (epoch) => {
    const before = listener.highWatermark;
    assert.equal(driver.append(epoch, [configRecord('x', '1')]), 1);
    assert.equal(listener.overlay.length, 1);
    assert.equal(listener.highWatermark, before);
  };
  await driver.start();
  await until(node, () => listener.highWatermark === 2);
  assert.equal(listener.committedState.get('x'), '1');
});

test('appends share flushes', async () => {
  let syncs = 0;
  const disk = new SimulatedDisk({
    defer: (operation, run) => {
      if (operation.kind === 'sync') syncs++;
      setImmediate(run);
    },
  });
  const node = await openNode(disk, { staticVoters: voters });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  const before = syncs;
  for (let i = 0; i < 50; i++) node.driver.append(1, [configRecord(`k${i}`, 'v')]);
  await until(node, () => node.listener.highWatermark === 51);
  assert.ok(syncs - before <= 3, `${syncs - before} syncs`);
});

test('listeners are notified of very many committed records in parts', async () => {
  const disk = new SimulatedDisk(later);
  const node = await openNode(disk, { staticVoters: voters });
  const { listener, driver } = node;
  await driver.start();
  await until(node, () => listener.leads !== null);
  const each = metadataLogLimits.recordsPerCommit / 2;
  const told: number[] = [];
  const committed = listener.committed.bind(listener);
  listener.committed = (highWatermark) => {
    told.push(highWatermark - listener.highWatermark);
    committed(highWatermark);
  };
  for (let batch = 0; batch < 10; batch++) {
    driver.append(
      1,
      Array.from({ length: each }, (_, index) => configRecord(`k${index}`, `${batch}`)),
    );
  }
  await until(node, () => listener.highWatermark === 1 + 10 * each);
  assert.ok(Math.max(...told) <= metadataLogLimits.recordsPerCommit, `parts of ${told} records`);
  assert.equal(listener.committedState.get('k0'), '9');
  await driver.close();

  const again = await openNode(disk, { staticVoters: voters });
  await again.driver.start();
  await until(again, () => again.listener.leads !== null);
  assert.deepEqual(again.listener.committedState, listener.committedState);
});

test('records that do not fit a batch are refused, and nothing is written', async () => {
  const node = await openNode(new SimulatedDisk(), { staticVoters: voters });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  const large = 'x'.repeat(30_000);
  const records = Array.from({ length: 300 }, (_, index) => configRecord(`k${index}`, large));
  assert.throws(() => node.driver.append(1, records), { reason: 'too-large' });
  const longest = 'x'.repeat(32_767);
  assert.throws(() => node.driver.append(1, [configRecord('k', `${longest}x`)]), { reason: 'too-large' });
  assert.equal(node.driver.endOffset(), 1);
  assert.equal(node.listener.overlay.length, 0);
});

test('a failed flush is reported once, ends leadership and drops uncommitted records', async () => {
  let isBroken = false;
  const fault: SimulatedDiskOptions['fault'] = ({ kind }) => (isBroken && kind === 'sync' ? { code: 'EIO' } : null);
  const node = await openNode(new SimulatedDisk({ fault }), { staticVoters: voters });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  isBroken = true;
  node.driver.append(1, [configRecord('a', '1')]);
  await until(node, () => node.failures.length > 0);
  assert.equal(node.failures.length, 1);
  assert.equal(node.driver.isLeader(), false);
  assert.equal(node.listener.overlay.length, 0);
  assert.equal(node.listener.committedState.size, 0);
  assert.throws(() => node.driver.append(1, [configRecord('a', '2')]), { reason: 'not-leader' });
});

test('resigning drops uncommitted records, and the next epoch starts from the committed state', async () => {
  const held: (() => void)[] = [];
  let isHolding = false;
  const disk = new SimulatedDisk({
    defer: (operation, run) => {
      if (isHolding && operation.kind === 'sync') held.push(run);
      else run();
    },
  });
  const node = await openNode(disk, { staticVoters: voters });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  isHolding = true;
  node.driver.append(1, [configRecord('a', '1')]);
  node.driver.resign(1);
  assert.equal(node.listener.leads, null);
  assert.equal(node.listener.overlay.length, 0);
  isHolding = false;
  for (const run of held) run();
  await until(node, () => node.listener.leads === 2, 5000);
  assert.deepEqual(node.listener.events.slice(1), [
    'leads 1',
    'resigned 1',
    'leader -1 epoch 1',
    'leader 1 epoch 2',
    'leads 2',
  ]);
  assert.equal(node.listener.committedState.get('a'), '1');
});

test('describeQuorum reports the leader, the high watermark and the voters', async () => {
  const node = await openNode(new SimulatedDisk(), { staticVoters: voters });
  assert.equal(node.driver.describeQuorum(), null);
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  const nowMs = node.clock.wallMs();
  assert.deepEqual(node.driver.describeQuorum(), {
    leaderId: 1,
    leaderEpoch: 1,
    highWatermark: 1,
    voters: [
      {
        id: 1,
        directoryId: testVoter().directoryId,
        logEndOffset: 1,
        lastFetchTimestampMs: nowMs,
        lastCaughtUpTimestampMs: nowMs,
      },
    ],
    observers: [],
    nodes: [{ id: 1, listeners: testVoter().endpoints }],
  });
});

test("quorum-state has Apache Kafka's format for static voters, plus a checksum", async () => {
  const disk = new SimulatedDisk();
  const node = await openNode(disk, { staticVoters: voters });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  assert.equal(
    new TextDecoder().decode(disk.contents()[`${directory}/quorum-state`]),
    '{"clusterId":"","leaderId":1,"leaderEpoch":1,"votedId":-1,"appliedOffset":0,"currentVoters":[{"voterId":1}],"data_version":0,"checksum":1743921070}',
  );
});

test('snapshots are triggered by log size, and a restart loads the latest snapshot', async () => {
  const disk = new SimulatedDisk(later);
  const snapshots = { maxBytesBetween: 2_000 };
  const node = await openNode(disk, { staticVoters: voters, snapshots });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  for (let i = 0; i < 100; i++) {
    node.driver.append(1, [configRecord(`k${i % 10}`, String(i))]);
    await until(node, () => node.listener.highWatermark === i + 2);
  }
  await node.driver.snapshotsSettled();
  const latest = node.driver.latestSnapshot();
  assert.ok(latest !== null && latest.offset > 50);
  await node.driver.close();
  const again = await openNode(disk, { staticVoters: voters });
  await again.driver.start();
  await until(again, () => again.listener.leads !== null);
  assert.deepEqual(again.listener.events.slice(0, 2), [`begin ${latest.offset}-1`, `end ${latest.offset}-1`]);
  assert.deepEqual(
    new Map([...again.listener.committedState].sort()),
    new Map(Array.from({ length: 10 }, (_, index) => [`k${index}`, String(90 + index)])),
  );
});

test('no snapshot is written in the middle of a metadata transaction', async () => {
  const node = await openNode(new SimulatedDisk(), { staticVoters: voters });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  node.listener.isInTransaction = true;
  node.driver.append(1, [configRecord('a', '1')]);
  await until(node, () => node.listener.highWatermark === 2);
  node.driver.requestSnapshot();
  await node.driver.snapshotsSettled();
  assert.equal(node.driver.latestSnapshot(), null);
  node.listener.isInTransaction = false;
  node.driver.append(1, [configRecord('a', '2')]);
  await until(node, () => node.driver.latestSnapshot() !== null);
  assert.deepEqual(node.driver.latestSnapshot(), { offset: 3, epoch: 1 });
});

test('snapshots are written by time only if something changed', async () => {
  const node = await openNode(new SimulatedDisk(), { staticVoters: voters, snapshots: { maxIntervalMs: 5_000 } });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  node.driver.append(1, [configRecord('a', '1')]);
  await until(node, () => node.listener.highWatermark === 2);
  assert.equal(node.driver.latestSnapshot(), null);
  await until(node, () => node.driver.latestSnapshot() !== null, 6000);
  assert.deepEqual(node.driver.latestSnapshot(), { offset: 2, epoch: 1 });
});

test('appends beyond the uncommitted limit are rejected, unless they continue an earlier one', async () => {
  let isHeld = false;
  const held: (() => void)[] = [];
  const disk = new SimulatedDisk({
    defer: ({ kind }, run) => void (isHeld && kind === 'sync' ? held.push(run) : setImmediate(run)),
  });
  const node = await openNode(disk, { staticVoters: voters });
  await node.driver.start();
  await until(node, () => node.listener.leads !== null);
  isHeld = true;
  const records = Array.from({ length: 200 }, (_, index) => configRecord(`k${index}`, 'v'.repeat(32_000)));
  const fill = () => {
    for (let bytes = 0; bytes <= 2 * metadataLogLimits.uncommittedBytes; bytes += 200 * 32_000) {
      node.driver.append(1, records);
    }
  };
  assert.throws(fill, { reason: 'backlogged' });
  const before = node.driver.endOffset();
  assert.equal(node.driver.append(1, [configRecord('last', '1')], true), before);
  isHeld = false;
  for (const run of held) run();
  await until(node, () => node.listener.committedState.get('last') === '1');
  assert.equal(node.driver.append(1, [configRecord('last', '2')]), before + 1);
});
