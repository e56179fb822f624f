import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completed } from '#engine/base/promised.ts';
import { rollSegment } from '#engine/log/append/roll.ts';
import { defaultLogConfig } from '#engine/log/common/config.ts';
import { exportLog, type LogData } from '#engine/log/lifecycle/log-transfer.ts';
import { resumeLog } from '#engine/log/open-log.ts';
import { newLogState } from '#engine/log/state/log-state.ts';
import { appendTo, logFixture, openTestLog, testBatch, testTopicId } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

const leftOutOfLog = {
  'given by the new thread': ['environment', 'topic', 'partition', 'config'],
  caches: ['positions', 'tail', 'loadedIndexes', 'trusted'],
  'unused while the log is idle, and not under repair': ['maintenance', 'heldStableOffset', 'writes', 'flushes'],
  'only a usable log is exported': ['phase', 'failure'],
  'read only when the log is opened': ['delayFile'],
  'the metadata log is not handed off': ['startsAtSnapshot'],
  'set by the new owner': ['observer'],
};

const leftOutOfFiles = {
  'given by the new thread': ['disk', 'directory', 'topicId'],
  'set by the import': ['inheritsDirtyNames'],
};

const leftOutOfSegment = {
  'made from the path on the new thread': ['directory', 'file'],
  'no segment of an open log is gone': ['isGone'],
};

test('every field of a log and of a segment is either transferred or deliberately left out', () => {
  const { environment } = logFixture();
  const state = newLogState({
    disk: new SimulatedDisk(),
    environment,
    topic: 't',
    partition: 0,
    topicId: testTopicId,
    config: defaultLogConfig,
  });
  const segment = rollSegment(state, 0, 0);
  const { values, ...parts } = exportLog(state, () => {});
  const { fields: segmentFields, path: _, ...segmentParts } = parts.segments[0]!;
  const named = (transferred: object, leftOut: Record<string, string[]>): string[] =>
    [...Object.keys(transferred), ...Object.values(leftOut).flat()].sort();
  assert.deepEqual(Object.keys(state).sort(), named({ ...values, ...parts }, leftOutOfLog));
  assert.deepEqual(Object.keys(state.offsets), Object.keys(parts.offsets));
  assert.deepEqual(Object.keys(state.snapshots), Object.keys(parts.snapshots));
  assert.deepEqual(Object.keys(state.files).sort(), named(parts.files, leftOutOfFiles));
  assert.deepEqual(Object.keys(segment).sort(), named({ ...segmentFields, ...segmentParts }, leftOutOfSegment));
});

test('the new owner of a transferred log flushes the segments that recovery left unflushed', async () => {
  const config = { segmentBytes: 1000, indexIntervalBytes: 100 };
  const batchOf = (baseSequence: number) => ({ producerId: 7n, producerEpoch: 0, baseSequence, valueBytes: 200 });
  const first = new SimulatedDisk();
  const killed = await openTestLog(first, logFixture(), { config });
  for (let sequence = 0; sequence < 12; sequence++) await appendTo(killed, batchOf(sequence));
  const disk = first.copy();
  const recovered = await openTestLog(disk, logFixture(), { config, cleanShutdown: false, recoveryPoint: 0 });
  let data!: LogData;
  await completed((done) => {
    data = structuredClone(recovered.lifecycle.export(done));
  });
  assert.ok(data.segments.slice(0, -1).some(({ fields }) => !fields.isFlushed));
  const place = { disk, environment: logFixture().environment, topic: 'topic', partition: 0, topicId: testTopicId };
  const resumed = resumeLog({ ...place, config: { ...defaultLogConfig, ...config } }, data);
  assert.equal(resumed.producers.check(testBatch(batchOf(11)), 0, 'client'), 'duplicate');
  assert.equal(await appendTo(resumed, batchOf(12)), 12);
  await completed((done) => resumed.flush(done));
  const { recoveryPoint } = resumed;
  assert.ok(recoveryPoint >= data.segments.at(-1)!.baseOffset);
  const choices = { config, cleanShutdown: false, recoveryPoint };
  const again = await openTestLog(disk.crash({ survives: () => false }), logFixture(), choices);
  assert.equal(again.logEndOffset, 13);
  assert.equal(again.producers.check(testBatch(batchOf(13)), 0, 'client'), 'ok');
});
