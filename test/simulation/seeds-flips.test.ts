import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsPass } from './assert-seeds-pass.ts';
import { delayFlipPath, flipPaths } from './faults/bit-flips.ts';
import { range } from './run-seeds.ts';

test('a flipped bit in any controller file is harmless or reported with the file name', (t) =>
  assertSeedsPass(t, range(1, byLength(8, 300)), { withFlips: true }, byLength([], flipPaths)));

test('a flipped bit in the checkpoints of a broker with delayed records is harmless or reported', (t) =>
  assertSeedsPass(
    t,
    range(1, byLength(1, 40)),
    { withFlips: true, withData: true, withDelays: true },
    byLength([], [delayFlipPath]),
  ));
