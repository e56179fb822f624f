import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { range } from './run-seeds.ts';

/**
 * The first 300 seeds hit every fault and rare path, and detect every quorum mutation that 2,000 seeds do
 * (./mutations). ./seeds-first.test.ts runs the first 100.
 */
const [first, last] = byLength([101, 300], [1, 2000]);

test(`every invariant holds under faults, and the cluster heals: seeds ${first} to ${last}`, (t) =>
  assertSeedsPass(t, range(first!, last!)));
