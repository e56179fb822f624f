import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { range } from './run-seeds.ts';

const seeds = byLength(6, 400);

test(`a mirror holds a single history of its source and never drops records by itself: seeds 1 to ${seeds}`, (t) =>
  assertSeedsPass(t, range(1, seeds), { withData: true, withMirror: true }));
