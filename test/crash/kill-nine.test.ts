/** After kill -9 under load, every acknowledged record is at its offset exactly once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runKillRounds } from '../support/nodes/kill-rounds.ts';
import { freshSeed, scaled } from '../support/samples/seeds.ts';

const rounds = scaled(6);
const seed = freshSeed;

test(`kill -9 under load, ${rounds} rounds: no acknowledged record is lost or duplicated`, async (t) => {
  t.diagnostic(`MILLRACE_SEED=${seed}`);
  const summary = await runKillRounds({ rounds, seed }, t);
  t.diagnostic(JSON.stringify(summary));
  assert.equal(summary.tornTailsTruncated, rounds);
  assert.ok(summary.segments > 4, 'segments have rolled');
});
