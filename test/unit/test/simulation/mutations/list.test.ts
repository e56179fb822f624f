import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSource } from '#tools/source-files.ts';
import { applyMutation } from '../../../../simulation/mutations/apply.ts';
import { mutations } from '../../../../simulation/mutations/list.ts';

test("each mutation's target text occurs exactly once in its module", () => {
  for (const mutation of mutations) {
    const source = readSource(mutation.file);
    assert.notEqual(applyMutation(mutation, source), source, mutation.name);
  }
  assert.equal(new Set(mutations.map(({ name }) => name)).size, mutations.length);
});
