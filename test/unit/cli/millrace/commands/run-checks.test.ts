import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runChecks } from '#cli/millrace/commands/run-checks.ts';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';

const client = {} as Client;

test('an unauthorized or timed-out check is reported, and the other checks still run', async () => {
  const error = new KafkaError(errorCode.CLUSTER_AUTHORIZATION_FAILED, 'configs');
  const checks = [
    { subject: 'the configs', run: () => Promise.reject(error) },
    { subject: 'the tier', run: () => new Promise<never>(() => {}) },
    { subject: 'the disks', run: async () => [{ what: 'A disk is full.', advice: 'Make room.' }] },
  ];
  assert.deepEqual(await runChecks(client, checks, 10), [
    { what: 'Could not check the configs.', advice: error.message },
    { what: 'Could not check the tier.', advice: 'No response in 0.01 s.' },
    { what: 'A disk is full.', advice: 'Make room.' },
  ]);
});

test('a bug in a check is not hidden', async () => {
  await assert.rejects(runChecks(client, [{ subject: 'it', run: () => Promise.reject(new TypeError()) }]), TypeError);
});
