import assert from 'node:assert/strict';
import { test } from 'node:test';
import { arePatternsDue, type PatternRefreshState } from '#engine/groups/consumer/patterns.ts';

const needs: PatternRefreshState = {
  patterns: 1,
  resolved: new Map([['a.*', { version: 5, timestampMs: 1000 }]]),
  hasNew: false,
  topicsVersion: 5,
  refreshMs: 600_000,
  nowMs: 60_000,
};

test('regular expressions are resolved only when needed, and at most once in ten seconds', () => {
  assert.equal(arePatternsDue(needs), false);
  assert.equal(arePatternsDue({ ...needs, hasNew: true }), true);
  assert.equal(arePatternsDue({ ...needs, hasNew: true, nowMs: 11_000 }), false);
  assert.equal(arePatternsDue({ ...needs, hasNew: true, nowMs: 11_001 }), true);
  assert.equal(arePatternsDue({ ...needs, topicsVersion: 6 }), true);
  assert.equal(arePatternsDue({ ...needs, patterns: 2 }), true);
  assert.equal(arePatternsDue({ ...needs, nowMs: 601_000 }), false);
  assert.equal(arePatternsDue({ ...needs, nowMs: 601_001 }), true);
  assert.equal(arePatternsDue({ ...needs, patterns: 0, nowMs: 1e9 }), false);
  assert.equal(arePatternsDue({ ...needs, resolved: new Map(), nowMs: 0 }), true);
});
