import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsHold } from './assert-seeds-hold.ts';
import { sickDiskPaths } from './faults/sick-disks.ts';
import { range } from './run-seeds.ts';

const kind = { withData: true, withDisks: true };

test('full and hung disks lose no acknowledged records, and healthy replicas take over', (t) =>
  assertSeedsHold(t, range(1, byLength(8, 150)), kind, sickDiskPaths));

test('transactions survive full and hung disks', (t) =>
  assertSeedsHold(t, range(1, byLength(1, 40)), { ...kind, withTransactions: true }));
