import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freshSeeds } from '../../support/samples/seeds.ts';
import { type OutageResult, Outages, outageOf } from './outages.ts';

test('fifty power failures with slow disks, lost disks and late boots lose nothing', async (t) => {
  const outages = await Outages.start(t);
  if (outages === null) return;
  for (const seed of freshSeeds(50)) {
    const outage = outageOf(seed);
    const about = `seed ${seed}: ${JSON.stringify(outage)}`;
    const { lost, notInSegments }: OutageResult = await outages.run(outage).catch((cause: unknown) => {
      throw new Error(about, { cause });
    });
    assert.deepEqual(lost, [], about);
    t.diagnostic(`${about}; ${notInSegments.length} records were only in journals`);
  }
  const { promised, committedOffset, transactionCount } = outages.load;
  t.diagnostic(`${promised.size} records, ${committedOffset} offset commits and ${transactionCount} transactions`);
});
