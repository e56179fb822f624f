import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import type { MirrorDefinition } from '#engine/base/mirror.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { FailureReason, MirroredTopicReport } from '#engine/protocol/mirror-report.ts';
import { healthChecks } from '#features/health/checks.ts';
import type { BrokerMirrors } from '#features/mirror/admin/brokers.ts';
import { initialDefinition } from '#features/mirror/admin/definitions.ts';
import { nextStep } from '#features/mirror/admin/next-step.ts';
import { mirrorProblems } from '#features/mirror/admin/problems.ts';
import { fenceBlockers, localBlockers } from '#features/mirror/admin/promotion.ts';
import { mirrorStatus } from '#features/mirror/admin/status.ts';
import { visibleProblems } from '#features/mirror/admin/warnings.ts';
import { defaultOptions } from '#features/mirror/setup/options.ts';

const definition = initialDefinition({ ...defaultOptions, bootstrapServers: 'old:9092', topicsInclude: ['.*'] }, 'id');
const partitions = [1, 2].map((leader, partition) => {
  return { partition, leader, leaderEpoch: 0, replicas: [leader], inSyncReplicas: [leader] };
});
const orders = { name: 'orders', id: 'x', isInternal: false, mirror: 'old', partitions };
const healthy = { topic: 'orders', aligning: 0, mirroring: 1, failed: 0, failures: [], error: null };

function broker(node: number, topic: Partial<MirroredTopicReport> = {}, changes: Partial<MirrorDefinition> = {}) {
  const topics = [{ ...healthy, lagRecords: 10 * node, lagSeconds: node, copiedBytes: 1, ...topic }];
  const mirrors = [{ name: 'old', definition: { ...definition, ...changes } }];
  return { node, error: null, mirrors, reports: [{ name: 'old', version: 1, topics, sync: [] }] };
}

const failing = (reason: FailureReason) => {
  const failures = [{ partition: 1, reason, message: 'It failed.', endOffset: 5, recoveryOffset: 3 }];
  return broker(2, { mirroring: 0, failed: 1, failures });
};
const statusOf = (...brokers: BrokerMirrors[]) => mirrorStatus('old', brokers, [orders]);

test('lag in records is the sum over the brokers, and lag in seconds the maximum', () => {
  const status = statusOf(broker(1), broker(2));
  assert.deepEqual([status.state, status.lagRecords, status.lagSeconds], ['MIRRORING', 30, 2]);
  assert.deepEqual([mirrorProblems(status), localBlockers(status).blockers], [[], []]);
});

test('the partitions of a broker that does not respond have an unknown lag, and prevent a promotion', () => {
  const status = statusOf(broker(1), { node: 2, error: new Error('timed out'), mirrors: [], reports: null });
  assert.deepEqual([status.state, status.lagRecords, status.lagSeconds], ['UNKNOWN', null, null]);
  assert.equal(status.lastKnownLagRecords, 10);
  assert.match(mirrorProblems(status)[0]!.what, /^Broker 2 does not report on mirror old: timed out/);
  assert.match(localBlockers(status).blockers[1]!, /^1 partition that no broker reports: orders/);
});

test('a partition in LOG_ALIGNMENT has a known time lag, but an unknown record lag', () => {
  const status = statusOf(broker(1), broker(2, { mirroring: 0, aligning: 1, error: 'unreachable' }));
  assert.deepEqual([status.state, status.lagRecords, status.lagSeconds], ['LOG_ALIGNMENT', null, 2]);
  assert.match(mirrorProblems(status)[0]!.what, /cannot fetch orders: unreachable/);
  assert.deepEqual([localBlockers(status).blockers.length, localBlockers(status).isFatal], [1, false]);
});

test('the next step is a failover only if no partition can fetch from the source', () => {
  const unreachable = { mirroring: 0, aligning: 1, error: 'unreachable' };
  assert.match(nextStep(statusOf(broker(1, unreachable), broker(2, unreachable))), /mirror failover old/);
  assert.match(nextStep(statusOf(broker(1), broker(2, unreachable))), /mirror promote old/);
});

test('the next step of a healthy mirror does not tell a standby site to migrate', () => {
  assert.match(nextStep(statusOf(broker(1), broker(2))), /^On a standby site, do nothing .*failover old`\. To migrate/);
});

test('a diverged partition has to be recovered before a promotion', () => {
  assert.match(nextStep(statusOf(broker(1), failing('diverged'))), /mirror recover old --dry-run/);
});

test('status uses the latest mirror definition, and ignores reports about earlier definitions', () => {
  const status = statusOf(broker(1), broker(2, {}, { version: 2, state: 'PAUSED' }));
  assert.deepEqual([status.state, status.topics[0]!.state, status.lagRecords], ['PAUSED', 'PAUSED', null]);
  assert.equal(localBlockers(status).isFatal, true);
});

test('every failure prevents a promotion', () => {
  const diverged = statusOf(broker(1), failing('diverged'));
  assert.equal(diverged.state, 'FAILED');
  assert.match(mirrorProblems(diverged)[0]!.advice, /millrace mirror recover old/);
  assert.equal(localBlockers(diverged).isFatal, true);
  assert.match(localBlockers(statusOf(broker(1), failing('deleted'))).blockers.join(), /--waive-topics/);
});

test('a failure that did not fit into the report prevents a promotion too', () => {
  const status = statusOf(broker(1), broker(2, { mirroring: 0, failed: 1 }));
  assert.deepEqual(localBlockers(status).blockers, ['1 partition in the state FAILED: orders.']);
});

test('a topic that the user may not describe is still listed, and an unknown mirror is an error', () => {
  assert.equal(mirrorStatus('old', [broker(1), broker(2)], []).topics[0]!.partitions, 2);
  assert.throws(() => mirrorStatus('new', [broker(1)], []), /There is no mirror new; the cluster has old/);
});

test('the advice for a rejected batch suggests mirror recover', () => {
  assert.match(mirrorProblems(statusOf(broker(1), failing('rejected')))[0]!.advice, /mirror recover old` try again/);
});

test('producers are not fenced while the mirror is far behind or aligning', () => {
  assert.deepEqual(fenceBlockers(statusOf(broker(1), broker(2))), []);
  assert.match(fenceBlockers(statusOf(broker(1), broker(2, { lagSeconds: 60 }))).join(), /below 10 s.*in orders/);
  assert.match(fenceBlockers(statusOf(broker(1), broker(2, { mirroring: 0, aligning: 1 }))).join(), /LOG_ALIGNMENT/);
});

test('a lag that was never measured is unknown', () => {
  const { lagRecords, lagSeconds, topics } = statusOf(
    broker(1),
    broker(2, { mirroring: 0, aligning: 1, unmeasured: 1 }),
  );
  assert.deepEqual([lagRecords, lagSeconds, topics[0].unmeasured], [null, null, 1]);
});

test('the health check names no topic of a mirror to a user who may not describe it', async () => {
  const warningsWith = (code: number) => {
    const client = { call: async () => ({ topics: [{ name: 'orders', errorCode: code }] }) } as unknown as Client;
    return visibleProblems(client, mirrorStatus('old', [broker(1), failing('rejected')], []));
  };
  assert.match((await warningsWith(errorCode.NONE))[0]!.what, /failed partition \(rejected\): orders-1/);
  assert.deepEqual(await warningsWith(errorCode.TOPIC_AUTHORIZATION_FAILED), [
    { what: 'Mirror old has 1 problem.', advice: 'The details need Describe on all of its topics.' },
  ]);
  // Otherwise the gateway would show this user the survey that it has taken as itself.
  assert.equal(healthChecks().find(({ name }) => name === 'mirrors')?.namesTopics, true);
});
