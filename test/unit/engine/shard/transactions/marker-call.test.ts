import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCode } from '#engine/protocol/errors.ts';
import { markerKind, produceEntry, produceEntryWords } from '#engine/protocol/produce-entry.ts';
import { MarkerCall } from '#engine/shard/transactions/marker-call.ts';
import { checksum } from '#native/checksum.ts';
import { logFixture, testMarker } from '../../../../support/worlds/log-fixture.ts';

/** Each marker differs from the one before it in at most one field. */
const items = (
  [
    [7n, 1, true, 4],
    [7n, 1, true, 4],
    [7n, 1, false, 4],
    [7n, 2, false, 4],
    [8n, 2, false, 4],
    [8n, 2, false, 5],
  ] as const
).map(([producerId, producerEpoch, isCommit, coordinatorEpoch], row) => {
  return { row, topicGeneration: 3, producerId, producerEpoch, isCommit, coordinatorEpoch, transactionVersion: 2 };
});

test('each partition of a call gets its own marker, and the response has its error code', (t) => {
  const { clock } = logFixture();
  // This is the timestamp of `testMarker`.
  t.mock.method(clock, 'wallMs', () => 1_000_000);
  const responses: (readonly number[])[] = [];
  const call = new MarkerCall(1, items, { clock, checksum }, (codes) => responses.push(codes));
  assert.equal(call.count, items.length);
  for (const { row, producerId, producerEpoch, isCommit, coordinatorEpoch } of items) {
    const word = (name: keyof typeof produceEntry): number => call.words[row * produceEntryWords + produceEntry[name]];
    const kind = isCommit ? 'commit' : 'abort';
    assert.deepEqual([word('row'), word('marker'), word('transactionVersion')], [row, markerKind[kind], 2]);
    assert.deepEqual(
      [...call.bytes.subarray(word('from'), word('from') + word('length'))],
      [...testMarker(kind, coordinatorEpoch, { producerId, producerEpoch })],
    );
  }
  const codes = [0, errorCode.NOT_LEADER_OR_FOLLOWER, 0, 0, 0, 0];
  for (const [index, code] of codes.entries()) call.completed(index, code, 0, -1, undefined, false);
  assert.deepEqual(responses, [codes]);
});
