import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memberState, newMember, type StreamsMember } from '#engine/groups/streams/member.ts';
import { assertStep, type TaskOwners } from '#engine/groups/streams/reconcile.ts';

const idle = newMember('a');
const active: StreamsMember = { ...idle, assigned: new Map([['0_0', 'active']]) };
const holders = (isActive: boolean): TaskOwners => ({ isActive: () => isActive, isOnProcess: () => false });

test('a member cannot gain a task that is active on another member', () => {
  assertStep(idle, active, holders(false));
  assert.throws(() => assertStep(idle, active, holders(true)), /active on one member at most/);
  const standby: StreamsMember = { ...idle, assigned: new Map([['0_0', 'standby']]) };
  assertStep(idle, standby, holders(true));
  assert.throws(() => assertStep(standby, active, holders(true)), /active on one member at most/);
  // A replayed log may show the task on two members.
  assertStep(active, { ...active, epoch: 1 }, holders(true));
});

test('a member is in the unrevoked state if and only if it has tasks to revoke', () => {
  const step = (next: Partial<StreamsMember>) => () => assertStep(active, { ...idle, ...next }, holders(true));
  assert.doesNotThrow(step({ state: memberState.unrevoked, revoking: active.assigned }));
  assert.throws(step({ state: memberState.unrevoked }), /tasks to revoke/);
  assert.throws(step({ state: memberState.stable, revoking: active.assigned }), /tasks to revoke/);
  assert.throws(step({ state: memberState.unknown }), /unknown state/);
});
