/**
 * Power failures during every kind of disk write. A normal run checks a sample of the crash states, and `node
 * test/crash/run-crash-states.ts` checks all of them.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Finished } from '#engine/log/common/log-error.ts';
import { JournalId } from '#engine/log/journal/journal-id.ts';
import { freshSeed } from '../support/samples/seeds.ts';
import { explore, sampled } from './states/crash-life.ts';
import { journalWorkload } from './states/journal-workload.ts';
import { lives } from './states/lives.ts';

const seed = freshSeed;

for (const { name, life } of lives) {
  test(`recovery succeeds from every crash state: ${name}`, async (t) => {
    const { states, killed, steps } = await explore(name, life, seed, sampled);
    t.diagnostic(`${states} states of ${steps} steps, ${killed} more after a kill`);
    assert.ok(states > 100 && killed > 50, `${states} states, ${killed} kills`);
  });
}

/** The steps whose absence the crash states of durable logs must reveal, and the failure that reveals it. */
const omissions = [
  { what: 'the syncs of the journals', kind: 'sync', path: /^millrace-journal-/, failure: /lost the acknowledged/ },
  { what: 'the syncs of the segments', kind: 'sync', path: /\d\.log$/, failure: /lost the acknowledged/ },
];

for (const { what, kind, path, failure } of omissions) {
  test(`the crash states of durable logs fail without ${what}`, async () => {
    const without: typeof journalWorkload = async () => {
      const life = await journalWorkload(1);
      // The syncs that create a journal stay, so that the failure is one of its entries.
      const first = life.recorded.findIndex((step) => step.kind === 'mark');
      const isKept = (step: (typeof life.recorded)[number], index: number) =>
        index < first || step.kind !== kind || !('path' in step && path.test(step.path));
      return { ...life, recorded: life.recorded.filter(isKept) };
    };
    await assert.rejects(explore(what, without, 1, sampled), ({ cause }: Error) => failure.test(String(cause)));
  });
}

test('the crash states of durable logs fail without the revocation of entries', async (t) => {
  t.mock.method(JournalId.prototype, 'revoke', (_segments: unknown, done: Finished) => done(null));
  await assert.rejects(explore('no revocation', journalWorkload, 2, sampled), ({ cause }: Error) =>
    /removed record|\.log at \d+$/.test(String(cause)),
  );
});
