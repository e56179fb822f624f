import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sharedMachines } from '#features/health/machines.ts';

/** Each letter is the machine of a voter, and a space is an unknown one. Node 9 is an observer on machine a. */
function warningsAbout(machines: string): string[] {
  const member = { directoryId: null, lag: 0, lastFetchMs: 0 };
  const nodes = [...[...machines].map((value, id) => ({ id, value })), { id: 9, value: 'a' }];
  const members = nodes.map(({ id }) => ({ ...member, id, role: id === 9 ? 'observer' : 'standby' }) as const);
  const properties = nodes.filter(({ value }) => value !== ' ').map((each) => ({ ...each, name: 'millrace.machine' }));
  const found = sharedMachines(members, properties);
  assert.ok(found.every(({ isAdvanceNotice }) => isAdvanceNotice));
  return found.map(({ what }) => what);
}

test('voters that share a machine are named, with the effect of its failure', () => {
  assert.deepEqual(warningsAbout('abc'), []);
  assert.deepEqual(warningsAbout('aba'), ['Voters 0, 2 share the machine a, so the cluster stops when it fails.']);
  assert.deepEqual(warningsAbout('abbc'), ['Voters 1, 2 share the machine b, so the cluster stops when it fails.']);
  assert.deepEqual(warningsAbout('aabcd'), ['Voters 0, 1 share the machine a, so its failure takes 2 of 5 voters.']);
});

test('a voter without a machine is reported as unknown, unless no voter has one', () => {
  assert.deepEqual(warningsAbout('   '), []);
  assert.deepEqual(warningsAbout('a  '), ['Could not check whether voters share a machine.']);
});
