import { test } from 'node:test';
import { byLength } from '../support/nodes/run-length.ts';
import { assertSeedsHold } from './assert-seeds-hold.ts';
import { delayFlipPath, flipPaths } from './faults/bit-flips.ts';
import { range } from './run-seeds.ts';

test('a flipped bit in any file of a controller is harmless, or the file is named', (t) =>
  assertSeedsHold(t, range(1, byLength(8, 300)), { withFlips: true }, byLength([], flipPaths)));

test('so is one in the checkpoints of a broker with delayed records', (t) =>
  assertSeedsHold(
    t,
    range(1, byLength(1, 40)),
    { withFlips: true, withData: true, withDelays: true },
    byLength([], [delayFlipPath]),
  ));
