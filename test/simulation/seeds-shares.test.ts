import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsHold } from './assert-seeds-hold.ts';
import { firstStreamsSeed } from './cluster/setup.ts';
import { range } from './run-seeds.ts';

test('no record of a share group is locked twice, lost or delivered beyond its limit, whatever fails', (t) =>
  assertSeedsHold(t, range(1, byLength(2, 300)), { withData: true, withShares: true }));

test('a seed of the range of streams groups is a run of share groups too', (t) =>
  assertSeedsHold(t, [firstStreamsSeed], { withData: true, withShares: true }));
