import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { range } from './run-seeds.ts';

const [last, lastOnBrokers] = byLength([2_050, 43], [10_000, 400]);

test(`transaction invariants hold in further short scenarios: seeds 2001 to ${last}`, (t) =>
  assertSeedsPass(t, range(2_001, last!), { withTransactions: true }));

test(`transaction invariants hold on complete brokers: seeds 41 to ${lastOnBrokers}`, (t) =>
  assertSeedsPass(t, range(41, lastOnBrokers!), { withData: true, withTransactions: true }));
