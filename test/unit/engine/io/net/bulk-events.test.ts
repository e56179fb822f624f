import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BulkEvents } from '#engine/io/net/bulk-events.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';

test('ready bulk connections are served round-robin, regardless of the epoll event order', () => {
  const random = new SeededRandom(1);
  /** The ready slots, each with those that were served while it waited. */
  const ready = new Map<number, number[]>();
  const deliver = (slot: number, flags: number): void => {
    const before = ready.get(slot)!;
    assert.deepEqual([flags, before.length], [slot + 100, new Set(before).size]);
    ready.delete(slot);
    for (const others of ready.values()) others.push(slot);
  };
  const events = new BulkEvents(deliver, () => random.below(2) === 0);
  for (let turn = 0; turn < 3000; turn++) {
    for (const slot of [0, random.below(30), random.below(30)]) ready.set(slot, ready.get(slot) ?? []);
    const slots = [...ready.keys()];
    const { size } = ready;
    while (slots.length > 0) {
      const [slot] = slots.splice(random.below(slots.length), 1);
      events.add(slot, slot + 100);
    }
    events.serve();
    assert.ok(ready.size < size);
  }
});
