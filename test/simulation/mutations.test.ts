import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { applyMutation } from './mutations/apply.ts';
import { findMutation } from './mutations/find-mutation.ts';
import { mutations } from './mutations/list.ts';

/** Mutations that the first few seeds detect. Run them all with `node test/simulation/mutations/run.ts`. */
const quick = [
  'a voter votes for whoever asks, again and again',
  'a minority is enough to commit',
  'a follower takes the leader’s high watermark for its own',
  'a change is acknowledged before it is committed',
  'a fetch session is not woken by an append',
];

test("each mutation's target text occurs exactly once in its module", () => {
  for (const mutation of mutations) {
    const source = readFileSync(join(import.meta.dirname, '../..', mutation.file), 'utf8');
    assert.notEqual(applyMutation(mutation, source), source, mutation.name);
  }
  assert.equal(new Set(mutations.map(({ name }) => name)).size, mutations.length);
});

for (const name of quick) {
  test(`the checkers detect the mutation: ${name}`, async () => {
    const mutation = mutations.find((each) => each.name === name);
    assert.ok(mutation !== undefined);
    const { seeds, how } = await findMutation({ ...mutation, seeds: 60 });
    assert.ok(seeds !== null, 'no seed fails');
    assert.notEqual(how, '');
  });
}
