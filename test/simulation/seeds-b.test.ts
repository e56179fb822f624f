import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsHold } from './assert-seeds-hold.ts';
import { range } from './run-seeds.ts';

const last = byLength(1020, 2000);

test(`every invariant holds under faults, and the cluster heals: seeds 1001 to ${last}`, (t) =>
  assertSeedsHold(t, range(1001, last)));
