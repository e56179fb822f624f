import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { firstStreamsSeed } from './cluster/setup.ts';
import { range } from './run-seeds.ts';

test('under faults, no share group record is locked twice, lost or delivered beyond its limit', (t) =>
  assertSeedsPass(t, range(1, byLength(2, 300)), { withData: true, withShares: true }));

test('share group invariants hold for a seed that also runs a streams group', (t) =>
  assertSeedsPass(t, [firstStreamsSeed], { withData: true, withShares: true }));
