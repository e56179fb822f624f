/** The simulator's first seeds, which `npm test` runs. The other files continue from here. */
import { test } from 'node:test';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { range } from './run-seeds.ts';

test('every invariant holds under faults, and the cluster heals: seeds 1 to 100', (t) =>
  assertSeedsPass(t, range(1, 100)));

test('transactions are atomic, read exactly once and always complete under faults: seeds 1 to 300', (t) =>
  assertSeedsPass(t, range(1, 300), { withTransactions: true }));

test('transaction invariants hold on complete brokers: seeds 1 to 10', (t) =>
  assertSeedsPass(t, range(1, 10), { withData: true, withTransactions: true }));
