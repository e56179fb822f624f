import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type DeliveredRecord, HeldRecord } from '#client/share/held-record.ts';
import { RunningRecords } from '#client/share/running-records.ts';

const lockMs = 3_600_000;
const ignore = (): void => {};

function heldAt(offset: number, events: string[], isSuspect = false): HeldRecord {
  const acknowledge = (_: number, type: string) => events.push(`${type} ${offset}`);
  const lock = {
    requestedAtMs: performance.now(),
    durationMs: lockMs,
    isHeld: () => true,
    acknowledge,
    acknowledgeRange: ignore,
  };
  return new HeldRecord({ offset, isSuspect } as DeliveredRecord, lock, 1, ignore);
}

test('after a CPU-bound handler, the next one waits until the acknowledgement is settled', async () => {
  const events: string[] = [];
  const handle = async ({ record }: HeldRecord) => {
    await null;
    events.push(`run ${record.offset}`);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
    return 'accept' as const;
  };
  const running = new RunningRecords({ handle, slow: ignore, changed: ignore });
  for (const offset of [0, 1, 2]) running.add(heldAt(offset, events));
  for (const offset of [0, 1, 2]) {
    await nextTurn();
    assert.deepEqual(events.splice(0), [`run ${offset}`, `accept ${offset}`]);
    running.resume(true, performance.now());
  }
});

test('a hung handler of a suspected poison record is reported once, and then loses exclusive use of the worker', async (t) => {
  const slow = t.mock.fn();
  const running = new RunningRecords({ handle: () => new Promise(ignore), slow, changed: ignore });
  running.add(heldAt(0, [], true));
  await nextTurn();
  const states = [2, 11, 12].map((lockCount) => {
    const nowMs = performance.now() + lockCount * lockMs;
    running.renewLocks(nowMs);
    return `${running.isExclusive(nowMs)} ${running.isDrained(nowMs)} ${slow.mock.callCount()}`;
  });
  assert.deepEqual(states, ['true false 0', 'false true 1', 'false true 1']);
});
