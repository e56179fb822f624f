import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { sickDiskPaths } from './faults/degraded-disks.ts';
import { range } from './run-seeds.ts';

const kind = { withData: true, withDisks: true };

test('full and hung disks lose no acknowledged records, and healthy replicas take over', (t) =>
  assertSeedsPass(t, range(1, byLength(8, 150)), kind, sickDiskPaths));

test('transactions survive full and hung disks', (t) =>
  assertSeedsPass(t, range(1, byLength(1, 40)), { ...kind, withTransactions: true }));
