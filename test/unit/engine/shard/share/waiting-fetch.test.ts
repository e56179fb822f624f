import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantError } from '#engine/base/assert.ts';
import { FetchQueueEntry, WaitingFetch } from '#engine/shard/share/waiting-fetch.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

const terms = {
  maxRecords: 10,
  maxBytes: 1000,
  minBytes: 1,
  waitMs: 100,
  batchSize: 10,
  isStrict: false,
  takesOneBatch: true,
};

test('delivering records to a completed share fetch violates an invariant', () => {
  const responses: number[] = [];
  const fetch = new WaitingFetch('a', terms, new SteppedClock(), ({ length }) => void responses.push(length));
  const entry = new FetchQueueEntry(
    fetch,
    { offer: (each) => each.settle(true), withdraw: () => {}, readableBytes: () => 0 },
    0,
  );
  fetch.entries.push(entry);
  fetch.begin();
  fetch.finish();
  const acquired = [{ firstOffset: 0, lastOffset: 0, deliveryCount: 1 }];
  assert.throws(() => entry.deliver(new Uint8Array(1), acquired), InvariantError);
  assert.deepEqual(responses, [0]);
});
