import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { range } from './run-seeds.ts';

const last = byLength(104, 200);

test(`acknowledged records always stay readable: seeds 101 to ${last}`, (t) =>
  assertSeedsPass(t, range(101, last), { withData: true }));
