import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsHold } from './assert-seeds-hold.ts';
import { range, withGroups } from './run-seeds.ts';

const last = byLength(208, 360);

/** ./seeds-data-a.test.ts has those of seeds 1 to 100 that have groups. */
test(`groups hold, and so does what is acknowledged: those of seeds 201 to ${last} that have groups`, (t) =>
  assertSeedsHold(t, withGroups(range(201, last)), { withData: true }));
