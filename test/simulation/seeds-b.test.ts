import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { range } from './run-seeds.ts';

const last = byLength(1020, 2000);

test(`every invariant holds under faults, and the cluster heals: seeds 1001 to ${last}`, (t) =>
  assertSeedsPass(t, range(1001, last)));
