import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { range, withGroups } from './run-seeds.ts';

const last = byLength(208, 360);

/** ./seeds-data-a.test.ts covers the seeds from 1 to 100 that have groups. */
test(`group and record invariants hold: seeds with groups from 201 to ${last}`, (t) =>
  assertSeedsPass(t, withGroups(range(201, last)), { withData: true }));
