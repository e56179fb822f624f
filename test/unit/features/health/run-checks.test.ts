import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { runChecks } from '#features/health/run-checks.ts';

const client = {} as Client;

test('an unauthorized or timed-out check is reported, and the other checks still run', async () => {
  const error = new KafkaError(errorCode.CLUSTER_AUTHORIZATION_FAILED, 'configs');
  const checks = [
    { subject: 'the configs', run: () => Promise.reject(error) },
    { subject: 'the tier', run: () => new Promise<never>(() => {}) },
    { subject: 'the disks', run: async () => [{ what: 'A disk is full.', advice: 'Make room.' }] },
  ];
  assert.deepEqual(await runChecks(client, checks, 10), [
    { what: 'Could not check the configs.', advice: error.message, isUnknown: true },
    { what: 'Could not check the tier.', advice: 'No response in 0.01 s.', isUnknown: true },
    { what: 'A disk is full.', advice: 'Make room.' },
  ]);
});

test('a bug in a check is not hidden', async () => {
  await assert.rejects(runChecks(client, [{ subject: 'it', run: () => Promise.reject(new TypeError()) }]), TypeError);
});

test('an advisory check that cannot run is unknown without changing the exit code, but its findings change it', async () => {
  const error = new KafkaError(errorCode.GROUP_AUTHORIZATION_FAILED, 'groups');
  const found = await runChecks(client, [
    { subject: 'the queues', mayBeUnknown: true, run: () => Promise.reject(error) },
    { subject: 'the rest', mayBeUnknown: true, run: async () => [{ what: 'It has stalled.', advice: 'Repair it.' }] },
  ]);
  assert.deepEqual(
    found.map(({ isUnknown = false, isAdvanceNotice = false }) => [isUnknown, isAdvanceNotice]),
    [
      [true, true],
      [false, false],
    ],
  );
});
