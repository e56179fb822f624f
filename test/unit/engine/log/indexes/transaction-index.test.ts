import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logLimits } from '#engine/base/limits.ts';
import { completed, promised } from '#engine/base/promised.ts';
import { TransactionIndex } from '#engine/log/indexes/transaction-index.ts';
import type { AbortedTransaction } from '#engine/log/producers/aborted-transaction.ts';
import { appendTo, logFixture, openTestLog, testMarker } from '../../../../support/worlds/log-fixture.ts';
import { SimulatedDisk } from '../../../../support/worlds/simulated-disk.ts';

test('the aborted transactions in an offset range are found without scanning the whole segment', () => {
  const index = new TransactionIndex();
  const transactions: AbortedTransaction[] = [];
  for (let i = 0; i < 10_000; i++) {
    const lastOffset = 2 * i + 1;
    transactions.push({ producerId: i, firstOffset: 2 * i, lastOffset, lastStableOffset: lastOffset + 1 });
    index.append(transactions[i]);
  }
  const { view } = index.table;
  let looks = 0;
  Object.defineProperty(index.table, 'view', {
    get: () => {
      looks++;
      return view;
    },
  });
  for (const [from, to] of [
    [0, 3],
    [9_999, 10_004],
    [19_991, 20_000],
  ]) {
    const found: AbortedTransaction[] = [];
    looks = 0;
    assert.equal(index.collect(from, to, found), true);
    assert.deepEqual(found, transactions.slice(from >> 1, (to + 1) >> 1));
    assert.ok(looks < 50, `${looks} entries were looked at for ${found.length}`);
  }
});

test('all aborted transactions are found even if the transaction index exceeds the load limit', async (t) => {
  const limits: { indexFileBytes: number } = logLimits;
  const { indexFileBytes } = limits;
  t.after(() => {
    limits.indexFileBytes = indexFileBytes;
  });
  // Stands in for the real limit of 100 MB, or three million transactions.
  limits.indexFileBytes = 1000;
  const disk = new SimulatedDisk();
  const config = { segmentBytes: 20_000 };
  const log = await openTestLog(disk, logFixture(), { config });
  const count = 200;
  for (let producer = 0; producer < count; producer++) {
    const identity = { producerId: BigInt(producer), producerEpoch: 0, partitionLeaderEpoch: 0 };
    await appendTo(log, { ...identity, isTransactional: true, baseSequence: 0 });
    const marker = testMarker('abort', 0, { ...identity, baseOffset: log.nextOffset });
    log.stage(marker, 0, marker.length);
  }
  await completed((done) => log.submit(done));
  await completed((done) => log.close(done));
  const again = await openTestLog(disk, logFixture(), { config });
  const aborted = await promised<AbortedTransaction[]>((done) =>
    again.lookup.abortedTransactions(0, again.logEndOffset, done),
  );
  assert.equal(aborted.length, count);
});
