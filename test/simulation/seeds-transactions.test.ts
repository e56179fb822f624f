import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertSeedsHold } from './assert-seeds-hold.ts';
import { describeFailure, range, runSeeds } from './run-seeds.ts';

test('transactions are atomic, read once and always end, whatever fails: seeds 301 to 2000', (t) =>
  assertSeedsHold(t, range(301, 2_000), { withTransactions: true }));

test('the same holds on whole brokers: seeds 11 to 40', (t) =>
  assertSeedsHold(t, range(11, 40), { withData: true, withTransactions: true }));

test('a transaction ends in all its partitions, also if a second coordinator lacks a record', async () => {
  const { failures } = await runSeeds([5_887], () => {}, { withTransactions: true });
  assert.deepEqual(failures.map(describeFailure), []);
});

test('a producer that got its identity from the coordinator before may be unable to continue', async () => {
  const { failures } = await runSeeds([52_464, 119_639], () => {}, { withTransactions: true });
  assert.deepEqual(failures.map(describeFailure), []);
});

test('a coordinator that has not heard of its successor may refuse a producer, also if it was chosen again', async () => {
  const { failures } = await runSeeds([560_583, 724_067], () => {}, { withTransactions: true });
  assert.deepEqual(failures.map(describeFailure), []);
});
