import assert from 'node:assert/strict';
import { test } from 'node:test';
import { columns } from '#cli/kafka/metadata-shell/columns.ts';

const names = ['acls', 'clientQuotas', 'cluster', 'configs', 'topics'];
const show = (width: number | null) => [...columns(names, width)];

test('names are printed in as many columns as fit, or in one if the width is unknown', () => {
  assert.deepEqual(show(null), names);
  assert.deepEqual(show(10), names);
  assert.deepEqual(show(25), ['acls          configs', 'clientQuotas  topics', 'cluster']);
  assert.deepEqual(show(80), ['acls  clientQuotas  cluster  configs  topics']);
  assert.deepEqual([...columns([], 80)], []);
});
