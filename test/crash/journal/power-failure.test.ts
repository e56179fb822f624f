import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freshSeed } from '../../support/samples/seeds.ts';
import { type OutageResult, Outages, outageOf } from './outages.ts';

/** The kernel may happen to write everything back just before a power failure, which then proves nothing. */
const maxAttempts = 3;

test('a power failure of all nodes loses no record, offset or transaction, unless the flush is left out', async (t) => {
  const outages = await Outages.start(t);
  if (outages === null) return;
  for (let attempt = 1; ; attempt++) {
    const result: OutageResult = await outages.run({ workCount: 10 }, () => outages.haveJournalsWrapped());
    assert.deepEqual(result.lost, []);
    if (result.notInSegments.length > 0) break;
    assert.ok(attempt < maxAttempts, 'the segments never lacked an acknowledged record');
  }
  for (const outage of [{ slow: 0, lost: 1, late: 2, workCount: 3 }, outageOf(freshSeed)])
    assert.deepEqual((await outages.run(outage)).lost, [], JSON.stringify(outage));

  const durable = new Set(outages.load.promised);
  await outages.cacheWrites(t);
  for (let attempt = 1; ; attempt++) {
    const { lost } = await outages.run({ workCount: 3 });
    assert.ok(durable.isDisjointFrom(new Set(lost)), 'the records from before the change stay durable');
    if (lost.length > 0) break;
    assert.ok(attempt < maxAttempts, 'write caching never lost a record');
  }
});
