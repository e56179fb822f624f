import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '#client/client.ts';
import { directoryCondition } from '#engine/base/directory-health.ts';
import type { DescribeLogDirsResponse } from '#engine/protocol/generated/describe-log-dirs-response.js';
import type { Diagnostic } from '#features/common/diagnostic.ts';
import { certificateHealth } from '#features/gateway/console/health/conditions.ts';
import { findProblems, problemsOf } from '#features/gateway/console/health/problems.ts';
import type { BrokerHealth, DiskHealth, HealthProblem } from '#features/gateway/console/health/report.ts';
import { SharedResult } from '#features/gateway/console/health/shared-result.ts';
import { checksFor, type HealthCheck, healthChecks } from '#features/health/checks.ts';
import { conditionWarnings } from '#features/health/conditions.ts';
import { directoryWarnings } from '#features/health/directories.ts';
import type { HealthFacts } from '#features/health/facts.ts';
import { offlineReplicas } from '#features/health/replicas.ts';
import { notChecked } from '#features/health/run-checks.ts';

const disk: DiskHealth = { path: '/data', state: 'online', totalBytes: 100, usableBytes: 50 };
const partitions = { topics: [], partitions: 3, offline: 0, underReplicated: 0 };
const members = [{ id: 1, role: 'active', directoryId: null, lag: 0, lastFetchMs: 0 }];
const healthy = { brokers: [{ id: 1, isUp: true, disks: [disk] }], members, partitions };

/** The overview's problems from the checks that need only these facts and DescribeCluster. */
function problemsFor(
  known: { brokers: BrokerHealth[]; members: object[]; partitions: object; strayLogs?: object[] },
  ...more: HealthCheck[]
) {
  const facts = Object.fromEntries(
    Object.entries({ strayLogs: [], ...known }).map(([name, fact]) => [name, async () => fact]),
  );
  const cluster = { errorCode: 0, brokers: known.brokers.map(({ id, isUp }) => ({ brokerId: id, isFenced: !isUp })) };
  const checks = checksFor('overview').filter(({ name = 'brokers' }) => name === 'brokers');
  return findProblems(
    { call: async () => cluster } as unknown as Client,
    facts as unknown as HealthFacts,
    [...checks, ...more],
    true,
  );
}

function shown(check: string, found: readonly Diagnostic[]): string[] {
  const problems = problemsOf(healthChecks().find(({ name }) => name === check)!, found) as HealthProblem[];
  return problems.map(({ severity, link }) => `${severity} ${link?.page}`);
}

test('a hung log directory is a critical problem', () => {
  const response = { results: [{ logDir: '/data', health: { condition: directoryCondition.hung } }] };
  assert.deepEqual(shown('directories', directoryWarnings(1, response as unknown as DescribeLogDirsResponse)), [
    'critical brokers',
  ]);
});

test('a replica that is offline on a running broker is a critical problem', async () => {
  const partition = { partitionIndex: 0, leaderId: 1, replicaNodes: [1, 2], offlineReplicas: [2] };
  const metadata = { brokers: [{ nodeId: 1 }, { nodeId: 2 }], topics: [{ name: 'orders', partitions: [partition] }] };
  const found = await offlineReplicas({ call: async () => metadata } as unknown as Client);
  assert.deepEqual(shown('replicas', found), ['critical brokers']);
});

test('problems are listed by severity, each with its page, and brokers that are down come first', async () => {
  assert.deepEqual(await problemsFor(healthy), []);
  const facts = {
    brokers: [
      {
        id: 1,
        isUp: true,
        disks: [
          { ...disk, usableBytes: 5 },
          { ...disk, state: 'offline' as const },
        ],
      },
      { id: 2, isUp: false, disks: { unknown: 'The broker is down.' } },
    ],
    members: [...members, { ...members[0], id: 2, role: 'silent' }],
    partitions: { ...partitions, offline: 1, underReplicated: 2 },
  };
  assert.deepEqual(
    (await problemsFor(facts)).map(({ severity, text, link }) => `${severity} ${link?.page}: ${text.split(/[.,]/)[0]}`),
    [
      'critical brokers: Broker 2 is down',
      'critical brokers: The log directory /data of broker 1 is offline',
      'critical elections: 1 partition is offline',
      'warning brokers: The log directory /data of broker 1 is 95 % full',
      'warning brokers: Controller 2 is not voting',
      'warning topics?unhealthy: 2 partitions are under-replicated',
    ],
  );
});

test('a check that did not run never counts as passed', async () => {
  const late = { unknown: 'No response.' };
  const facts = { ...healthy, brokers: [{ id: 1, isUp: true, disks: late }] };
  const mirrors = { subject: 'mirrors', run: async () => [notChecked('mirrors', late.unknown)] };
  assert.deepEqual(await problemsFor(facts, mirrors), [
    { severity: 'unknown', text: 'Could not check the disks or mirrors. No response.', link: null },
  ]);
});

test('stray logs are shown without their topics, and a broker that cannot report them is unknown', async () => {
  const logs = [{ directory: '/data', name: 'secret', sizeBytes: 2000, ageMs: 9 * 86_400_000, keptBecause: null }];
  const strayLogs = [
    { broker: 1, count: 3, logs, unreadDirectories: [] },
    { broker: 2, unknown: 'It runs Apache Kafka.' },
  ];
  const texts = (await problemsFor({ ...healthy, strayLogs })).map(({ severity, text }) => `${severity}: ${text}`);
  assert.deepEqual(texts, [
    'warning: Broker 1 has kept 3 stray logs with at least 2 kB, for at least 9 d. They may be the only copy of their records. Once nobody needs those, run `millrace scrub remove-strays --broker 1`.',
    'unknown: Could not check broker 2 for stray logs. It runs Apache Kafka.',
  ]);
});

test('certificates are listed once by their expiry, and those that are due are problems', () => {
  const [dayMs, nowMs] = [86_400_000, Date.now()];
  const lasting = (subject: string, days: number) => ({
    listener: 'SSL',
    store: 'keystore',
    serial: '1',
    subject,
    notAfterMs: nowMs + days * dayMs,
  });
  const conditions = [
    { node: 1, condition: { stalledReplicas: 0, certificates: [lasting('CN=ca', 400), lasting('CN=one', 10)] } },
    { node: 2, condition: { stalledReplicas: 2, certificates: [lasting('CN=ca', 400), lasting('CN=two', -1)] } },
    { node: 3, condition: undefined },
  ];
  const { earliest, unsupportedBrokers } = certificateHealth(conditions, nowMs);
  assert.deepEqual(
    earliest.map(({ subject, isDue, brokers }) => `${subject} ${isDue} ${brokers}`),
    ['CN=two true 2', 'CN=one true 1', 'CN=ca false 1,2'],
  );
  assert.deepEqual(unsupportedBrokers, [3]);
  assert.deepEqual(
    shown(
      'conditions',
      conditions.flatMap(({ node, condition }) => conditionWarnings(node, condition)),
    ),
    ['warning brokers/1', 'critical brokers', 'critical brokers/2'],
  );
});

test('a result is shared while it is read, and for longer the slower that was', async () => {
  let [nowMs, reads] = [0, 0];
  const shared = new SharedResult(
    async () => ++reads,
    () => nowMs,
  );
  const first = shared.get();
  nowMs = 4000;
  assert.deepEqual(await Promise.all([first, shared.get()]), [1, 1]);
  nowMs = 23_999;
  assert.equal(await shared.get(), 1);
  nowMs = 24_000;
  assert.equal(await shared.get(), 2);
  nowMs = 27_000;
  assert.equal(await shared.get(), 3);
});

test('a failure expires like a result', async () => {
  let nowMs = 0;
  const shared = new SharedResult(
    async () => (nowMs === 0 ? assert.fail('down') : 'up'),
    () => nowMs,
  );
  await assert.rejects(shared.get(), /down/);
  nowMs = 3000;
  assert.equal(await shared.get(), 'up');
});
