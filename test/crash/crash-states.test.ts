/**
 * Power failures during every kind of disk write. A normal run checks a sample of the crash states, and `node
 * test/crash/run-crash-states.ts` checks all of them.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freshSeed } from '../support/samples/seeds.ts';
import { explore, sampled } from './states/crash-life.ts';
import { lives } from './states/lives.ts';

const seed = freshSeed;

for (const { name, life } of lives) {
  test(`recovery succeeds from every crash state: ${name}`, async (t) => {
    const { states, killed, steps } = await explore(name, life, seed, sampled);
    t.diagnostic(`${states} states of ${steps} steps, ${killed} more after a kill`);
    assert.ok(states > 100 && killed > 50, `${states} states, ${killed} kills`);
  });
}
