import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CleaningJobs } from '#engine/log/compaction/cleaning-request.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { checksum } from '#native/checksum.ts';
import { shardDelta } from '../../../../support/nodes/configure-shard.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { jobsOver } from '../../../../support/worlds/cleaning-jobs.ts';
import { ShardGroup } from '../../../../support/worlds/shard-group.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const configs = new Map([
  ['cleanup.policy', 'compact'],
  ['internal.segment.bytes', '1000'],
]);

/** A shard with dirty logs; `clean` replaces the background pool. */
async function dirtyShard(
  partitions: number,
  replicas: readonly number[],
  clean: (jobs: CleaningJobs) => CleaningJobs['clean'],
  shards = 1,
  more: { stepsPerSlice?: () => number } = {},
) {
  const disk = new SimulatedDisk();
  const checkBatch = (): never => assert.fail('nothing is compressed');
  const jobs = { checkBatch, clean: clean(jobsOver(disk)) };
  const topic = { name: 'keyed', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions, configs, replicas };
  const group = new ShardGroup(shards, [topic], disk, jobs, more);
  for (let partition = 0; partition < partitions; partition++) await write(group, partition, 30);
  return group;
}

async function write(group: ShardGroup, partition: number, records: number): Promise<void> {
  const { topics } = group.metadata;
  const topicRow = topics.findByNameString('keyed');
  const row = topics.partitionRow(topicRow, partition);
  const sink = appendSink((_tag, code) => assert.equal(code, 0));
  for (let n = 0; n < records; n++) {
    const builder = new BatchBuilder({});
    builder.append(group.clock.wallMs(), Buffer.from(`key-${n % 5}`), new Uint8Array(100));
    const batch = builder.build(checksum);
    group.shards
      .find(({ replicas }) => replicas.table.owns(row))!
      .replicas.append(row, topics.generationOf(topicRow), new Append(batch, 0, batch.length, 1, sink, 0));
    await group.settle();
  }
}

async function runCleanerCheck(group: ShardGroup): Promise<void> {
  group.clock.advance(15_000);
  group.shards[0]!.tick();
  await group.settle();
}

const cleanedCount = (group: ShardGroup): number =>
  group.logger.lines.filter(({ message }) => message === 'a log was cleaned').length;

test('the next log is cleaned as soon as a cleaner thread is free, without waiting for a tick', async () => {
  const group = await dirtyShard(12, [1], (jobs) => jobs.clean);
  await runCleanerCheck(group);
  for (let turn = 0; turn < 100; turn++) await group.settle();
  assert.equal(cleanedCount(group), 12);
});

test('a log whose cleaning keeps failing does not stop the cleaning of others', async () => {
  const tries: string[] = [];
  const group = await dirtyShard(3, [1], (jobs) => (root, request, replace, done) => {
    tries.push(request.directory);
    if (request.directory !== 'keyed-2') {
      setImmediate(() => done({ status: 'failed', detail: '', cleanedOffset: -1, bytesRead: 0, bytesWritten: 0 }));
      return { stop: () => {} };
    }
    return jobs.clean(root, request, replace, done);
  });
  for (let looks = 0; looks < 6; looks++) await runCleanerCheck(group);
  assert.ok(tries.includes('keyed-2'), `${tries}`);
  assert.ok(tries.filter((log) => log !== 'keyed-2').length > 2, 'and it is tried again');
});

test('if the cleaning of the dirtiest log fails, all others are cleaned before it is tried again', async () => {
  const tries: string[] = [];
  let isFailing = false;
  const group = await dirtyShard(4, [1], (jobs) => (root, request, replace, done) => {
    tries.push(request.directory);
    if (!isFailing || request.directory !== 'keyed-2') return jobs.clean(root, request, replace, done);
    setImmediate(() => done({ status: 'failed', detail: '', cleanedOffset: -1, bytesRead: 0, bytesWritten: 0 }));
    return { stop: () => {} };
  });
  for (let looks = 0; looks < 5; looks++) await runCleanerCheck(group);
  assert.deepEqual(tries.splice(0).sort(), ['keyed-0', 'keyed-1', 'keyed-2', 'keyed-3']);
  isFailing = true;
  for (const [partition, records] of [30, 50, 120, 70].entries()) await write(group, partition, records);
  for (let looks = 0; looks < 6; looks++) await runCleanerCheck(group);
  assert.deepEqual(tries.slice(0, 5), ['keyed-2', 'keyed-3', 'keyed-1', 'keyed-0', 'keyed-2']);
  // The failing log is still cleaned last when the others are dirty again.
  tries.length = 0;
  for (const partition of [0, 1, 3]) await write(group, partition, 60);
  for (let looks = 0; looks < 4; looks++) await runCleanerCheck(group);
  assert.deepEqual(tries.slice(0, 3).sort(), ['keyed-0', 'keyed-1', 'keyed-3']);
});

test('records are cleaned when the high watermark advances late, even without further appends', async () => {
  let cleanings = 0;
  const group = await dirtyShard(1, [1, 2], (jobs) => (...asked) => {
    cleanings++;
    return jobs.clean(...asked);
  });
  await runCleanerCheck(group);
  assert.equal(cleanings, 0);
  const [partition] = [...group.shards[0]!.replicas.table.live()];
  partition!.replication.followerFetched(
    2,
    {
      endOffset: partition!.log.logEndOffset,
      flushedOffset: partition!.log.logEndOffset,
      logStartOffset: 0,
      brokerEpoch: -1,
    },
    partition!.host.clock.monotonicMs(),
  );
  assert.equal(partition!.log.highWatermark, partition!.log.logEndOffset);
  await runCleanerCheck(group);
  assert.equal(cleanings, 1);
});

test('gauges show the dirtiest log, the number of uncleanable logs, and the age of the last check', async () => {
  const group = await dirtyShard(2, [1], (jobs) => (root, request, replace, done) => {
    if (request.directory === 'keyed-0') return jobs.clean(root, request, replace, done);
    setImmediate(() => done({ status: 'corrupt', detail: '', cleanedOffset: -1, bytesRead: 0, bytesWritten: 0 }));
    return { stop: () => {} };
  });
  const { cleaner } = group.shards[0]!;
  assert.deepEqual(cleaner.gauges(), { dirtiestPercent: 0, uncleanableLogs: 0, cleanerLookAgeMs: 0 });
  group.clock.advance(10_000);
  assert.equal(cleaner.gauges().cleanerLookAgeMs, 10_000);
  await runCleanerCheck(group);
  assert.deepEqual(cleaner.gauges(), { dirtiestPercent: 100, uncleanableLogs: 1, cleanerLookAgeMs: 0 });
  // Logs are cleaned one at a time.
  for (let looks = 0; looks < 4; looks++) await runCleanerCheck(group);
  assert.deepEqual(cleaner.gauges(), { dirtiestPercent: 0, uncleanableLogs: 1, cleanerLookAgeMs: 0 });
});

test('a shard with a long backlog yields the cleaner thread to another shard', async () => {
  const parities = new Set<number>();
  let finish = (): void => {};
  const slowly =
    (jobs: CleaningJobs): CleaningJobs['clean'] =>
    (root, request, replace, done) => {
      parities.add(Number(request.directory.split('-')[1]) % 2);
      return jobs.clean(root, request, replace, (report) => (finish = () => done(report)));
    };
  const group = await dirtyShard(12, [1], slowly, 2);
  for (let round = 0; round < 4; round++) {
    for (const shard of group.shards) shard.tick();
    for (let turn = 0; turn < 10; turn++) await group.settle();
    group.clock.advance(10_000);
    finish();
    finish = () => {};
    await group.settle();
  }
  assert.equal(parities.size, 2);
});

test('a check that overlaps a config change does not keep its outdated results', async (t) => {
  const group = await dirtyShard(3, [1], (jobs) => jobs.clean, 1, { stepsPerSlice: () => 1 });
  const [shard] = group.shards;
  const setLag = (ms: string): void =>
    shard.apply(shardDelta({ brokerConfigs: { cluster: [['log.cleaner.min.compaction.lag.ms', ms]], broker: [] } }));
  setLag('600000000');
  await group.settle();
  // The delta stays at the first partition until the check is over.
  const partitions = [...shard.replicas.table.live()];
  function* slowly() {
    group.clock.advance(15_000);
    shard.cleaner.tick();
    for (let step = 0; step < 200; step++) yield partitions[0];
    yield* partitions;
  }
  t.mock.method(shard.replicas.table, 'live', slowly, { times: 1 });
  setLag('0');
  await group.settle();
  for (let checks = 0; checks < 10; checks++) await runCleanerCheck(group);
  assert.equal(cleanedCount(group), 3);
});

async function applyRetention(group: ShardGroup, closesLog: boolean): Promise<void> {
  const { replicas, maintenance } = group.shards[0];
  const [partition] = replicas.table.live();
  maintenance.checkRetentionSoon();
  maintenance.tick();
  await group.settle();
  if (closesLog) assert.ok(replicas.dropIdle(partition, () => {}));
  await group.settle();
}

function shardWithConfigs(more: Record<string, string>): ShardGroup {
  const disk = new SimulatedDisk();
  const jobs = { checkBatch: (): never => assert.fail('nothing is compressed'), clean: jobsOver(disk).clean };
  const topicConfigs = new Map([...configs, ...Object.entries(more)]);
  const topic = { name: 'keyed', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 1, configs: topicConfigs };
  const settings = { 'log.initial.task.delay.ms': '3600000', 'log.retention.check.interval.ms': '3600000' };
  return new ShardGroup(1, [topic], disk, jobs, {}, settings);
}

for (const [state, closesLog] of [
  ['open', false],
  ['closed', true],
] as const) {
  test(`a segment that local retention rolls is cleaned without new records: ${state} log`, async () => {
    const tiered = { 'remote.storage.enable': 'true', 'millrace.remote.compacted': 'true', 'local.retention.ms': '1' };
    const group = shardWithConfigs(tiered);
    await write(group, 0, 2);
    await runCleanerCheck(group);
    assert.equal(cleanedCount(group), 0);
    await applyRetention(group, closesLog);
    for (let checks = 0; checks < 3; checks++) await runCleanerCheck(group);
    assert.equal(cleanedCount(group), 1);
  });

  test(`a log that retention makes dirty enough is cleaned without new records: ${state} log`, async () => {
    const group = shardWithConfigs({ 'cleanup.policy': 'compact,delete', 'min.cleanable.dirty.ratio': '0.9' });
    await write(group, 0, 30);
    for (let checks = 0; checks < 3; checks++) await runCleanerCheck(group);
    const [partition] = group.shards[0].replicas.table.live();
    const { cleanedOffset } = partition.log;
    await write(group, 0, 10);
    for (let checks = 0; checks < 3; checks++) await runCleanerCheck(group);
    assert.equal(cleanedCount(group), 1);
    assert.ok(partition.log.retention.deleteRecordsBefore(cleanedOffset));
    await applyRetention(group, closesLog);
    for (let checks = 0; checks < 3; checks++) await runCleanerCheck(group);
    assert.equal(cleanedCount(group), 2);
  });
}

test('a closed log that has not changed is not opened for another check', async (t) => {
  const group = shardWithConfigs({});
  await write(group, 0, 2);
  await runCleanerCheck(group);
  await applyRetention(group, true);
  const open = t.mock.method(group.shards[0].replicas, 'open');
  for (let checks = 0; checks < 3; checks++) await runCleanerCheck(group);
  assert.equal(open.mock.callCount(), 0);
});
