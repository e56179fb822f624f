import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SchemaIds } from '#engine/base/schema-ids.ts';
import { plainRecordWalk } from '#engine/log/validation/walk-records.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { Append } from '#engine/replica/appending/append.ts';
import { AppendQueue } from '#engine/replica/appending/append-queue.ts';
import type { AppendTarget } from '#engine/replica/appending/append-target.ts';
import { SchemaWait } from '#engine/replica/appending/schema-wait.ts';
import type { ReplicaHost } from '#engine/replica/common/host.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { builderWith } from '../../../../support/samples/record-samples.ts';
import { schemaRecord, withSchema } from '../../../../support/samples/schema-records.ts';
import { validationConfig } from '../../../../support/samples/validation-config.ts';
import { appendSink } from '../../../../support/worlds/append-sink.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

/** An append queue whose topic has schema 1. Records the schema ID of each staged or rejected batch. */
function fixture() {
  const memory = SchemaIds.allocate();
  const ids = new SchemaIds(memory);
  ids.add('topic-value', 1);
  ids.markLoaded();
  const clock = new SteppedClock();
  const staged: number[] = [];
  const refused: number[] = [];
  const log = {
    nextOffset: 0,
    stage: (bytes: Uint8Array) => staged.push(bytes.at(-3)!),
    producers: { check: () => 'ok', entryOf: () => undefined },
  };
  const host = { clock, checksum, compression, recordWalk: plainRecordWalk, needsSubmit: () => undefined };
  const target = {
    hasLog: true,
    log,
    leaderEpoch: 0,
    validation: validationConfig({ schemas: { ofKeys: false, ofValues: true, ofPayloads: false, ids: memory } }),
    appendError: () => 0,
    countAppended: () => undefined,
  };
  const queue = new AppendQueue(target as unknown as AppendTarget, host as unknown as ReplicaHost);
  const push = (id: number): void => {
    const batch = builderWith([schemaRecord(null, withSchema(id))]).build(checksum);
    const sink = appendSink((tag, code) => {
      assert.equal(code, errorCode.INVALID_RECORD);
      refused.push(tag);
    });
    queue.push(new Append(batch, 0, batch.length, -1, sink, id, 30_000));
  };
  const pass = (ms: number): void => {
    for (let passed = 0; passed < ms; passed += 10) {
      clock.stall(10);
      clock.fireDue();
    }
  };
  return { ids, staged, refused, queue, push, pass };
}

test('a batch waits for its schema, and later batches stay in order behind it', () => {
  const { ids, staged, refused, queue, push, pass } = fixture();
  for (const id of [1, 2, 1]) push(id);
  assert.deepEqual([staged, queue.isIdle], [[1], false]);
  pass(100);
  ids.add('other-value', 2);
  pass(100);
  assert.deepEqual(staged, [1]);
  ids.add('topic-value', 2);
  pass(10);
  assert.deepEqual([staged, refused], [[1, 2, 1], []]);
});

test('a missing schema is awaited only once, until new schemas arrive', () => {
  const { ids, staged, refused, push, pass } = fixture();
  push(2);
  push(1);
  pass(990);
  assert.deepEqual([staged, refused], [[], []]);
  pass(20);
  assert.deepEqual([staged, refused], [[1], [2]]);
  push(2);
  assert.deepEqual(refused, [2, 2]);
  ids.add('other-value', 1);
  push(2);
  assert.deepEqual(refused, [2, 2]);
  ids.add('topic-value', 2);
  pass(10);
  assert.deepEqual(
    [staged, refused],
    [
      [1, 2],
      [2, 2],
    ],
  );
});

test('a batch does not inherit the deadline of an earlier one', () => {
  const clock = new SteppedClock();
  const wait = new SchemaWait(clock);
  const check = { ofKeys: false, ofValues: true, ofPayloads: false, ids: SchemaIds.allocate() };
  const sink = appendSink(() => {});
  for (const unknown of ['id 1', 'id 2']) {
    const append = new Append(new Uint8Array(1), 0, 1, 1, sink, 0, 30_000);
    assert.ok(wait.begin(append, unknown, check, () => {}));
    append.succeed();
    clock.advance(60_000);
  }
});
