import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaderEpochs } from '#engine/log/epochs/leader-epochs.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { commonEnd, differAt } from '#features/mirror/fetch/divergence.ts';
import { checksum } from '#native/checksum.ts';
import { SeededRandom } from '../../../../support/samples/seeded-random.ts';

/** A log is modelled as the list of its records' leader epochs. */
function epochsOf(log: readonly number[]): LeaderEpochs {
  const epochs = new LeaderEpochs();
  for (const [offset, epoch] of log.entries()) epochs.assign(epoch, offset);
  return epochs;
}

test('the divergence offset is the end of the common prefix, after any series of unclean elections', () => {
  let deepest = 0;
  for (let seed = 1; seed <= 2000; seed++) {
    const random = new SeededRandom(seed);
    // Two replicas lead in turn, and sometimes one copies the other.
    const logs: number[][] = [[], []];
    const lastEpoch = 2 + random.below(12);
    for (let epoch = 0; epoch < lastEpoch; epoch++) {
      const leader = random.below(2);
      logs[leader].push(...Array.from({ length: random.below(4) }, () => epoch));
      if (random.oneIn(4)) logs[1 - leader] = logs[leader].slice(0, random.below(logs[leader].length + 1));
    }
    const [ours, theirs] = logs;
    if (ours.length === 0) continue;
    const source = epochsOf(theirs);
    source.assign(lastEpoch, theirs.length);
    let found: ReturnType<typeof commonEnd> = { epoch: ours.at(-1)! };
    for (let round = 1; 'epoch' in found; round++) {
      const { epoch, endOffset } = source.endOffsetFor(found.epoch, theirs.length);
      found = commonEnd(epochsOf(ours).entries(), ours.length, { leaderEpoch: epoch, endOffset });
      deepest = Math.max(deepest, round);
    }
    const firstOther = ours.findIndex((epoch, offset) => theirs[offset] !== epoch);
    assert.equal(found.offset, firstOther < 0 ? ours.length : firstOther, `seed ${seed}`);
  }
  assert.ok(deepest > 2, 'no history needed several requests');
});

test('batches are compared by checksum, or in a compacted topic by the fields that compaction preserves', () => {
  const batch = (baseOffset: number, value: string, producerId = -1n) =>
    new BatchBuilder({ baseOffset, producerId }).append(1, null, Buffer.from(value)).build(checksum);
  const own = batch(5, 'a');
  const verdicts = (source: Uint8Array) => [false, true].map((isCompacted) => differAt(5, own, source, isCompacted));
  assert.deepEqual(verdicts(batch(5, 'a')), [false, false]);
  assert.deepEqual(verdicts(batch(5, 'b')), [true, false]);
  assert.deepEqual(verdicts(batch(5, 'a', 7n)), [true, true]);
  assert.deepEqual(verdicts(batch(9, 'a')), [true, false]);
  assert.deepEqual(verdicts(new Uint8Array(0)), [true, false]);
  assert.equal(differAt(5, batch(9, 'a'), own, true), false);
});
