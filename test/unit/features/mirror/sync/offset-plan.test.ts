import assert from 'node:assert/strict';
import { test } from 'node:test';
import { truncatedOffsetMetadata } from '#engine/base/mirror.ts';
import { OffsetActivity } from '#features/mirror/sync/offset-activity.ts';
import { CopiedOffsets, clamped, type WriteRule } from '#features/mirror/sync/offset-plan.ts';
import fc from '../../../../support/samples/fast-check.ts';
import { MemoryMirrorStore } from '../../../../support/worlds/memory-mirror-store.ts';

const at = (offset: number, metadata = '') => ({ topic: 't', partition: 0, offset, metadata });

test('offsets are clamped to the local log', () => {
  const offsets = [3, 7, 12].map((offset) => clamped(at(offset), { logStartOffset: 5, highWatermark: 10 }).offset);
  assert.deepEqual(offsets, [5, 7, 10]);
});

test('each write rule selects the expected offsets after an earlier copy', () => {
  const copied = new CopiedOffsets(new MemoryMirrorStore());
  const writes = (wanted: number, local: number | null, rule: WriteRule): boolean =>
    copied.plan('g', [at(wanted)], local === null ? [] : [at(local)], rule).write.length > 0;
  assert.deepEqual([writes(5, null, 'changes'), writes(5, 4, 'changes'), writes(5, 5, 'changes')], [true, true, false]);
  copied.remember('g', [at(5)]);
  assert.deepEqual(copied.changedIn('g', [at(5), at(6)]), [at(6)]);
  const byRule = (rule: WriteRule) => [
    writes(5, null, rule),
    writes(5, 9, rule),
    writes(5, 5, rule),
    writes(6, 5, rule),
  ];
  assert.deepEqual(byRule('changes'), [false, false, false, true]);
  assert.deepEqual(byRule('renewal'), [false, false, true, true]);
  assert.deepEqual(byRule('differences'), [true, false, false, true]);
  assert.deepEqual(copied.plan('g', [at(5, 'note')], [], 'changes').write, [at(5, 'note')]);
});

test('offsets are synced again after their topic or group has been forgotten', () => {
  for (const forget of [
    (c: CopiedOffsets) => c.forgetTopics(new Set(['t'])),
    (c: CopiedOffsets) => c.forgetGroups(new Set(['g'])),
  ]) {
    const copied = new CopiedOffsets(new MemoryMirrorStore());
    copied.remember('g', [at(5)]);
    forget(copied);
    assert.deepEqual(copied.plan('g', [at(5)], [], 'changes').write, [at(5)]);
  }
});

test('copied offsets always follow the source, and locally committed offsets are never lowered', () => {
  const step = fc.tuple(fc.constantFrom('source', 'here', 'amnesia', 'changes', 'renewal', 'differences'), fc.nat(20));
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
      let store = new MemoryMirrorStore();
      let [source, local, isKnownCopy] = [at(0), at(0), false];
      for (const [kind, offset] of steps) {
        if (kind === 'source') source = at(offset);
        else if (kind === 'here') [local, isKnownCopy] = [at(offset, 'own'), false];
        else if (kind === 'amnesia') [store, isKnownCopy] = [new MemoryMirrorStore(), false];
        else {
          const copied = new CopiedOffsets(store);
          const { write, kept } = copied.plan('a/b', [source], [local], kind);
          copied.remember('a/b', [source], kept);
          const next = write[0] ?? local;
          if (isKnownCopy) assert.deepEqual(next, source);
          else assert.ok(next.offset >= local.offset);
          assert.deepEqual([...copied.groups().keys()], ['a/b']);
          [local, isKnownCopy] = [next, kept.length === 0];
        }
      }
    }),
  );
});

test('a local rewind is kept, but an offset lowered by truncation follows the source again', () => {
  const copied = new CopiedOffsets(new MemoryMirrorStore());
  copied.remember('g', [at(9)]);
  assert.deepEqual(copied.plan('g', [at(9)], [at(3)], 'differences'), { write: [], kept: [at(9)] });
  assert.deepEqual(copied.plan('g', [at(9)], [at(3, truncatedOffsetMetadata)], 'differences').write, [at(9)]);
});

test('offsets are final after a quiet period, which is longer for groups without a protocol type', () => {
  const activity = new OffsetActivity();
  const isFinal = (protocolType: string, offset: number, nowMs: number) => {
    activity.observe('g', [at(offset)], nowMs);
    return activity.blocker({ groupId: 'g', protocolType }, [at(offset)], 2000, nowMs) === null;
  };
  assert.deepEqual(
    [
      isFinal('', 1, 0),
      isFinal('', 1, 4900),
      isFinal('', 2, 5000),
      isFinal('consumer', 2, 7000),
      isFinal('', 2, 7000),
      isFinal('', 2, 11_000),
    ],
    [false, false, false, true, false, true],
  );
});
