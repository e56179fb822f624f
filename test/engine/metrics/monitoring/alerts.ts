/** Faults are injected and repaired. Each alert must fire and then resolve, based on the nodes' real metrics. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { alerts } from '#cli/millrace/dashboards/alerts.ts';
import { deleteGroup, setGroupOffsets } from '#client/groups.ts';
import { setShareGroupOffsets } from '#client/share-groups.ts';
import { metricDefinitions } from '#engine/metrics/catalog.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { BackupMetrics } from '#features/backup/backup-metrics.ts';
import { healthMetrics } from '#features/gateway/console/health/metrics.ts';
import { NodeClient } from '../../../support/clients/calls.ts';
import { findProgram } from '../../../support/nodes/find-program.ts';
import { type Scrape, scrape } from '../../../support/nodes/read-metrics.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';
import { eventually } from '../../../support/nodes/until.ts';
import { ballast, client, cluster, createTopic, maxOffsets, millrace, scrapeUntil, smallDirectory } from './cluster.ts';
import { type Expectation, type Phase, phaseMinutes, promtool, replay } from './replay.ts';

async function written(t: TestContext): Promise<{ rules: string; queries: string[] }> {
  const out = join(tempDirFor(t), 'new/monitoring');
  assert.equal((await millrace('dashboards', '--out', out)).code, 0);
  const { panels } = JSON.parse(readFileSync(join(out, 'millrace-dashboard.json'), 'utf8'));
  const targets = (panels as { targets?: { expr: string }[] }[]).flatMap((panel) => panel.targets ?? []);
  return { rules: join(out, 'millrace-alerts.yml'), queries: targets.map(({ expr }) => expr) };
}

test('every metric that an alert or the dashboard names is in the catalog', async (t) => {
  const { rules, queries } = await written(t);
  const endings = { info: '_info', histogram: '_bucket', summary: '', counter: '', gauge: '' };
  const known = new Set(metricDefinitions.map(({ name, type }) => `${name}${endings[type]}`));
  for (const name of new BackupMetrics('', null, 0).text().match(/millrace_\w+/g)!) known.add(name);
  for (const name of healthMetrics([]).match(/millrace_\w+/g)!) known.add(name);
  const named = [...queries, readFileSync(rules, 'utf8')].join().match(/\b(kafka|millrace|process)_\w+/g)!;
  assert.deepEqual(
    named.filter((name) => !known.has(name)),
    [],
  );
  assert.match((await millrace('dashboards', '--out', rules)).stderr, /Cannot write .*EEXIST/);
});

/** Scrapes each running node once its condition holds. */
async function phase(conditions: Readonly<Record<number, (page: Scrape) => boolean>> = {}): Promise<Phase> {
  const pages: Record<string, Scrape | null> = {};
  for (const [id, isSo] of Object.entries(conditions)) pages[id] = await scrapeUntil(Number(id), isSo);
  for (const { place, isRunning } of cluster.nodes)
    pages[place.id] ??= isRunning ? await scrapeUntil(place.id, () => true) : null;
  return pages;
}

const offline = 'kafka_controller_kafkacontroller_offlinepartitionscount';
const unclean = 'kafka_controller_controllerstats_uncleanleaderelections_total';
const isHealthy = (page: Scrape): boolean =>
  page.value('kafka_server_raft_metrics_current_leader')! > 0 &&
  [
    offline,
    'kafka_server_replicamanager_underreplicatedpartitions',
    'millrace_unresponsive_voters',
    'millrace_lag_offsets_omitted',
    'millrace_lag_offsets_unknown',
  ].every((name) => page.sum(name) === 0);
const isCaughtUp = (page: Scrape): boolean =>
  isHealthy(page) && page.samples.every(({ name, value }) => !name.endsWith('max_lag_seconds') || value === 0);
const onAll = (isSo: (page: Scrape) => boolean) => ({ 1: isSo, 2: isSo, 3: isSo });

/** Scrapes until each condition holds on at least one running node. */
async function phaseWithAny(...conditions: readonly ((page: Scrape) => boolean)[]): Promise<Phase> {
  return eventually(async () => {
    await new Promise((resolve) => setTimeout(resolve, 700));
    const pages = await phase();
    return conditions.every((isSo) => Object.values(pages).some((page) => page !== null && isSo(page))) && pages;
  }, conditions.join());
}

async function groupsFallBehind(): Promise<Phase> {
  await createTopic(
    'wide',
    Array.from({ length: maxOffsets + 1 }, () => [1]),
  );
  const offsets = Array.from({ length: maxOffsets + 1 }, (_, partition) => ({
    topic: 'wide',
    partition,
    offset: 0,
    metadata: '',
  }));
  await setGroupOffsets(client, 'large', offsets);
  await setGroupOffsets(client, 'a', [{ topic: 'orders', partition: 2, offset: 0, metadata: '' }]);
  return phaseWithAny(
    (page) => page.sum('kafka_consumergroup_max_lag_seconds', { consumergroup: 'a' }) > 300,
    (page) => page.sum('kafka_sharegroup_max_lag_seconds') > 300,
    (page) => page.sum('millrace_lag_offsets_omitted') > 0,
  );
}

async function groupsCatchUp(): Promise<void> {
  for (const { groupId, groupType } of await client.admin.groups()) {
    if (groupType !== 'share' && groupId !== 'a') await deleteGroup(client, groupId);
  }
  await client.admin.deleteTopic('wide');
  const ends = [0, 1, 2, 3].map((partition) => ({ topic: 'orders', partition, offset: 10, metadata: '' }));
  await setGroupOffsets(client, 'a', ends);
  await setShareGroupOffsets(client, 'workers', ends);
}

/** Moves a partition to the small directory of node 3, and writes to it until the disk is full. Then the disk fails. */
async function diskFillsUp(t: TestContext): Promise<[Phase, Phase]> {
  const configs = [{ name: 'cordoned.log.dirs', configOperation: 0, value: '' }];
  await client.call(
    apiKey.IncrementalAlterConfigs,
    { resources: [{ resourceType: 4, resourceName: '3', configs }] },
    { node: 3 },
  );
  await cluster.informed();
  const dirs = [{ path: smallDirectory, topics: [{ name: 'filler', partitions: [0] }] }];
  await client.call(apiKey.AlterReplicaLogDirs, { dirs }, { node: 3 });
  await createTopic('filler', [[3]]);
  const node = await NodeClient.connect(cluster.portOf(3), t);
  await eventually(async () => (await node.produce('filler', 0, { valueBytes: 20_000 })).errorCode === 56);
  const full = await phase({ 3: (page) => page.sum('millrace_log_directory_full') === 1 });
  // DeleteRecords cannot write its checkpoint.
  const obstacle = join(smallDirectory, 'log-start-offset-checkpoint.tmp');
  mkdirSync(obstacle);
  await node.deleteRecords('filler', 0, 1);
  const pages = await phase({ 3: (page) => page.sum('kafka_log_logmanager_logdirectoryoffline') === 1 });
  await client.admin.deleteTopic('filler');
  rmSync(obstacle, { recursive: true });
  rmSync(ballast!);
  return [full, pages];
}

/** These alerts are tested in the other files of this folder. */
const testedElsewhere = [
  'MillraceVotersShareMachine',
  'MillraceDeadLettersDropped',
  'MillraceCertificateExpiring',
  'MillraceRevocationListExpiring',
  'MillraceReplicaStalled',
  'MillraceTierFailing',
  'MillraceTierSegmentsUnlisted',
  'MillraceMirrorLagging',
  'MillraceMirrorFailed',
  'MillraceLogDamaged',
  'MillraceJournalLost',
  'MillraceRecordsAbandoned',
  'MillraceMetadataLost',
  'MillracePartitionsWaiting',
  'MillraceCorruptionFound',
  'MillraceCorruptionUnrepaired',
  'MillraceLeaderLostRecords',
  'MillraceSchemaTopicRefused',
  'MillraceHealthCheckFailing',
  'MillraceBackupLate',
];

test('each alert fires on its fault, and resolves after the repair', async (t) => {
  if (findProgram('promtool') === null) return void skipForWant(t, 'promtool');
  const { rules, queries } = await written(t);
  await promtool('check', 'rules', '--lint-fatal', rules);
  const [two, three] = [cluster.node(2), cluster.node(3)];
  const phases: Phase[] = [];
  const expected: Expectation[] = [];
  const fired = new Set<string>();
  /** Expects these alerts to fire during the phase. With `isExact`, no other alert may be firing at its end. */
  const add = (pages: Phase, names: readonly string[], isExact = false): void => {
    const minute = phases.push(pages) * phaseMinutes - 1;
    const firing = (choice: string) => `ALERTS{alertstate="firing",alertname${choice}}`;
    const these = names.map((name) => `Millrace${name}`);
    const expression = `group by (alertname) (last_over_time(${firing(`=~"${these.join('|')}"`)}[${phaseMinutes - 1}m]))`;
    expected.push({ expression, minute, labels: these.map((name) => `{alertname="${name}"}`) });
    if (isExact) expected.push({ expression: firing(`!~"${these.join('|')}"`), minute, labels: [] });
    for (const name of these) fired.add(name);
  };
  const ofDisk = ballast === null ? [] : ['DiskNearlyFull'];

  const behind = await groupsFallBehind();
  add(behind, ['ConsumerGroupBehind', 'ShareGroupBehind', 'LagNotMeasured', ...ofDisk]);
  await groupsCatchUp();
  await createTopic('strict', [[1, 3]], { 'min.insync.replicas': '2' });
  await createTopic('loose', [[2, 3]], { 'unclean.leader.election.enable': 'true' });
  add(await phase(onAll(isCaughtUp)), ofDisk, true);
  if (ballast !== null) {
    const [full, failed] = await diskFillsUp(t);
    add(full, ['LogDirectoryUnwritable']);
    add(failed, ['LogDirectoryOffline']);
  }

  await three.kill();
  const lost = await phaseWithAny(
    (page) => page.sum('millrace_unresponsive_voters') > 0,
    (page) => page.sum('kafka_server_replicamanager_underminisrpartitioncount') > 0 && page.sum(offline) > 0,
  );
  add(lost, ['NodeDown', 'VoterMissing', 'OfflinePartitions', 'UnderMinInSyncReplicas', 'UnderReplicatedPartitions']);
  await two.kill();
  add(await phase({ 1: (page) => page.sum('kafka_controller_kafkacontroller_activecontrollercount') === 0 }), [
    'NoActiveController',
  ]);
  await three.start();
  add(await phase({ 1: (page) => page.sum(unclean) > 0 }), ['UncleanElection']);
  await two.start();
  add(await phase(onAll(isCaughtUp)), [], true);

  const [before, after] = await shardDies(t);
  const well = phases.at(-1)!;
  add({ ...well, 4: before }, [], true);
  add({ ...well, 4: after }, ['ShardDied']);
  add({ ...well, 4: after }, [], true);

  const values = { $job: 'millrace', $instance: '.*', $__rate_interval: '5m' };
  for (const query of queries) {
    const expression = `group(${query.replace(/\$\w+/g, (name) => values[name as keyof typeof values])})`;
    expected.push({ expression, minute: phaseMinutes - 1, labels: ['{}'] });
  }
  await replay(rules, phases, expected, [...queries, readFileSync(rules, 'utf8')].join());
  const untried = alerts.map(({ name }) => name).filter((name) => !fired.has(name));
  assert.deepEqual(untried, [
    ...(ballast === null
      ? ['MillraceDiskNearlyFull', 'MillraceLogDirectoryUnwritable', 'MillraceLogDirectoryOffline']
      : []),
    ...testedElsewhere,
  ]);
  if (ballast === null) t.diagnostic('no file system can be mounted here, so no disk was filled');
});

/** Scrapes of a node before and after a shard crash, which can be injected only into an in-process node. */
async function shardDies(t: TestContext): Promise<[Scrape, Scrape]> {
  const properties = { 'millrace.metrics.listener': 'http://127.0.0.1:0', 'num.io.threads': '1' };
  const { EmbeddedNode } = await import('../../../support/nodes/embedded-node.ts');
  const node = await EmbeddedNode.start(t, { properties });
  const port = await eventually(() => node.node.observer.port);
  const pageWith = (deaths: number) =>
    eventually(async () => {
      const page = await scrape(port);
      return isHealthy(page) && page.sum('millrace_shard_restarts_total') === deaths && page;
    });
  const before = await pageWith(0);
  await node.inflict({ shard: 0, kind: 'throw' });
  return [before, await pageWith(1)];
}
