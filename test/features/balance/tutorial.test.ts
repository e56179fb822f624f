/**
 * Runs docs/getting-started/tutorial.md verbatim under load. The other `balance` and `node` commands are tested on the
 * same cluster between its steps.
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { alterConfigs } from '#client/alter-configs.ts';
import { type Client, connect } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { groupOffsets } from '#client/groups.ts';
import { describeMembers } from '#client/quorum.ts';
import { alterReassignments, listReassignments } from '#client/reassignments.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { NumberedTopic, type SteadyWrites } from '../../support/clients/numbered-topic.ts';
import { informed } from '../../support/clients/quorum-calls.ts';
import { isRunning, pidOf } from '../../support/nodes/daemon.ts';
import { until } from '../../support/nodes/until.ts';
import { type PageHost, TutorialRunner } from './tutorial-page.ts';

const page = await TutorialRunner.open();
const [first, second, third, fourth] = page.hosts;
const millrace = new InProcessCli(page.bootstrap);
const three = [first, second, third];
const orders = { type: resourceType.topic, name: 'orders' };
let client: Client;
let writer: SteadyWrites;
let hasFailed = false;

after(async () => {
  await client?.close();
  await writer?.stop().catch((error: unknown) => assert.ok(hasFailed, String(error)));
  for (const host of page.hosts) await page.kill(host);
});

/** Each step builds on those before it. */
function step(title: string, work: () => Promise<void>): void {
  test(title, async () => {
    assert.ok(!hasFailed, 'an earlier step failed');
    hasFailed = true;
    await work();
    hasFailed = false;
  });
}

async function untilMetadataPropagated(): Promise<void> {
  const up = await client.admin.nodes();
  const runs = ({ home, id }: PageHost): boolean => up.includes(id) && pidOf(home, id) !== null;
  await informed(page.hosts.filter(runs).map(({ port }) => port));
}

async function partitionsOfOrders() {
  await untilMetadataPropagated();
  return (await client.admin.topic('orders')).partitions;
}

async function replicasOn({ id }: PageHost): Promise<number> {
  return (await partitionsOfOrders()).filter(({ replicas }) => replicas.includes(id)).length;
}

async function throttles(): Promise<string[]> {
  await untilMetadataPropagated();
  const found = await describeConfigs(client, [orders, { type: resourceType.broker, name: '' }]);
  return found.flat().flatMap(({ name, value }) => (name.includes('throttled') && value ? `${name}=${value}` : []));
}

async function voters(): Promise<string[]> {
  const members = await describeMembers((key, request) => client.call(key, request));
  return members.flatMap(({ id, role, directoryId }) => (role === 'observer' ? [] : `${id} ${directoryId}`)).sort();
}

function votersOnDisks(hosts: readonly PageHost[]): string[] {
  return hosts.map(
    ({ id, data }) => `${id} ${/directory\.id=(.*)/.exec(readFileSync(join(data, 'meta.properties'), 'utf8'))![1]}`,
  );
}

async function assertFullyReplicated({ id }: PageHost): Promise<void> {
  for (const { replicas, inSyncReplicas, leader } of await partitionsOfOrders()) {
    assert.ok(inSyncReplicas.includes(id) && (replicas[0] !== id || leader === id));
  }
}

step('step 1: one node bootstraps the cluster, and two more join as voters', async () => {
  assert.match(await page.next(4), new RegExp(`Adding node ${third.id} as a voter\\.\nNode ${third.id} is a voter`));
  client = await connect({ bootstrap: page.bootstrap });
  assert.deepEqual(await voters(), votersOnDisks(three));
});

step('step 2: a topic is declared and used', async () => {
  assert.match(await page.next(), /retention\.ms: 2592000000[\s\S]*the first order\n$/);
  await using producer = client.producer({ batchBytes: 2000 });
  const value = 'x'.repeat(1000);
  await Promise.all(
    Array.from({ length: 1200 }, (_, at) => producer.send({ topic: 'orders', partition: at % 12, value })),
  );
  writer = new NumberedTopic('orders', 12).writeSteadily(client);
});

step('step 3: the commands write dashboards, run top and create a debug bundle', async () => {
  assert.match(await page.next(), /orders/);
  assert.ok(readdirSync(join(first.home, 'monitoring')).length > 1 && existsSync(join(first.home, 'bundle.tar.gz')));
});

step('step 4: a restarted node is in sync and leads partitions when the command exits', async () => {
  const before = pidOf(second.home, second.id)!;
  assert.match(await page.next(), /Stopping node[\s\S]*Starting node[\s\S]*is back/);
  assert.notEqual(pidOf(second.home, second.id), before);
  await assertFullyReplicated(second);
});

step('harmful operations are rejected before anything changes', async () => {
  assert.match(await millrace.run(`node drain ${third.id}`, 1), /cannot leave broker \d+: .* Add a broker first/);
  assert.match(await millrace.run('node drain 9', 1), /The cluster has no node 9/);
  assert.match(await millrace.run(`node restart ${first.id}`, 1), /Specify how to stop and start it/);
  assert.match(await millrace.run('node restart', 1), /Specify the nodes to restart/);
  const twin = join(fourth.home, 'twin.properties');
  writeFileSync(twin, readFileSync(join(third.home, 'server.properties'), 'utf8').replace(third.data, fourth.data));
  assert.match(await millrace.run(`node add ${twin}`, 1), /The cluster already has a node \d+/);
  assert.match(await millrace.run(`node replace ${twin}`, 1), /is still running/);
  assert.deepEqual(readdirSync(fourth.data), []);
  await client.admin.createTopic({ name: 'single', partitions: 3, replicationFactor: 1 });
  await untilMetadataPropagated();
  assert.match(
    await millrace.run('node restart --all --stop-with false --start-with false', 1),
    /no replica can be spared in 1 partition \(single-/,
  );
  await client.admin.deleteTopic('single');
});

step('step 5: a new broker gets its share of partitions, leaving nothing to balance', async () => {
  assert.match(
    await page.next(),
    new RegExp(`orders-\\d+ \\(1\\d\\d kB\\) moves from broker \\d+ to broker ${fourth.id}`),
  );
  assert.ok((await replicasOn(fourth)) >= 7);
  assert.match(
    await page.next(),
    /BYTES IN.*\n\s*\d+ .* [1-9][\d.]* k?B\/s[\s\S]*Nothing to move[\s\S]*Nothing to move/,
  );
  assert.deepEqual(await throttles(), []);
});

step('an interrupted drain removes only its own throttle, and a killed drain can be resumed', async () => {
  const own = `leader.replication.throttled.replicas=99:${first.id}`;
  await alterConfigs(client, orders, { set: new Map([own.split('=') as [string, string]]) });
  await untilMetadataPropagated();
  const drain = `node drain ${fourth.id} --sample 0 --throttle`;
  const isMoving = async () => (await listReassignments(client)).keys().some((name) => name.startsWith('orders'));
  const { printed, ended } = millrace.begin(`${drain} 1kB`);
  await until(isMoving, 'the drain has begun');
  assert.match(
    await millrace.run('balance run --sample 0', 1),
    /`millrace node drain \d+` .* holds the cluster's lease/,
  );
  await untilMetadataPropagated();
  const during = JSON.parse(await millrace.run('status --format json'));
  assert.deepEqual(
    [during.lease.command, during.throttleBytesPerSecond, during.cordoned, during.partitions.underReplicated],
    [`node drain ${fourth.id}`, 1317, [fourth.id], 0],
  );
  assert.match(await millrace.run('topic list'), /orders +12 +4 +0 +0/);
  process.emit('SIGINT', 'SIGINT');
  assert.equal(await ended, 1);
  assert.match(printed.text, /Cancelled \d+ unfinished move.*\nStopped: the run was interrupted/);
  assert.deepEqual([await throttles(), await isMoving()], [[own], false]);

  const killed = page.attempt(first, `echo $$ > drain.pid; exec millrace ${drain} 1kB`);
  await until(isMoving, 'the drain has begun again');
  process.kill(Number(readFileSync(join(first.home, 'drain.pid'), 'utf8')), 'SIGKILL');
  await killed;
  assert.equal((await throttles()).length, 4);
  assert.match(await millrace.run('status'), /The lease has expired[\s\S]*left a replication throttle/);
  assert.match(
    await millrace.run(`${drain} 50MB`),
    /An earlier run left \d+ moves? unfinished[\s\S]*has no partitions/,
  );
  assert.deepEqual([await throttles(), await replicasOn(fourth)], [[own], 0]);
});

step('a drained broker stays empty until it is added again, and balance auto then assigns it replicas', async () => {
  assert.deepEqual(
    JSON.parse(await millrace.run('balance plan --sample 0 --format json')).brokers.at(-1).after.replicas,
    0,
  );
  for (const command of ['status', 'balance plan --sample 0']) {
    assert.match(await millrace.run(command), new RegExp(`Broker ${fourth.id} is cordoned`));
  }
  assert.match(await millrace.run(`node add ${fourth.id} --no-balance`), /Uncordoning broker/);
  const replicas = three.map(({ id }) => id);
  await alterReassignments(
    client,
    Array.from({ length: 12 }, (_, partition) => ({ topic: 'orders', partition, replicas })),
    false,
  );
  const { printed, ended } = millrace.begin('balance auto --every 1 --sample 0');
  await until(() => /done, [\s\S]*Nothing to move/.test(printed.text), 'auto has balanced the cluster');
  process.emit('SIGTERM', 'SIGTERM');
  assert.equal(await ended, 0);
  const { brokers, partitions } = JSON.parse(await millrace.run('balance plan --sample 0 --format json'));
  const counts = brokers.map(({ before }: { before: Record<string, number> }) => [
    Math.abs(before.replicas - 12) <= 1,
    before.leaders,
  ]);
  assert.deepEqual([counts, partitions], [Array(4).fill([true, 4]), []]);
});

step('step 5: the new broker is drained and removed', async () => {
  assert.match(
    await page.next(),
    /^Node \d+ will be stopped[\s\S]*Cordoning[\s\S]*Removing the cordon[\s\S]*Stopping node[\s\S]*has left the cluster/m,
  );
  await until(() => !isRunning(pidOf(fourth.home, fourth.id)!), 'its process has ended');
  await page.kill(fourth);
  assert.equal(await replicasOn(fourth), 0);
  assert.match(await millrace.run(`node drain ${fourth.id}`, 1), /The cluster has no node/);
});

step('step 6: a dead node blocks other restarts, and returns as a voter with its partitions', async () => {
  await page.loseDisk(third);
  await until(async () => !(await client.admin.nodes()).includes(third.id), 'the dead broker is fenced');
  await untilMetadataPropagated();
  const error = await millrace.run(`node restart ${first.id} --stop-with false --start-with false --timeout 0`, 1);
  assert.match(error, /Gave up .* can stop: too few other replicas are in sync/);
  await writer.untilMoreAcknowledged(12);
  assert.match(
    await page.next(),
    /Removing directory .* from the quorum[\s\S]*Adding node \d+ as a voter[\s\S]*is back/,
  );
  assert.deepEqual(await voters(), votersOnDisks(three));
  await assertFullyReplicated(third);
  assert.deepEqual(writer.failures, []);
});

step('steps 7 and 8: a backup taken under load restores every record and group offset', async () => {
  const offsets = await groupOffsets(client, 'billing');
  assert.ok(offsets.length > 0);
  const saved = [...writer.acknowledged];
  assert.match(await page.next(), /is sound/);
  await writer.untilMoreAcknowledged(2);
  await writer.stop();
  for (const host of three) await page.loseDisk(host);
  await page.next(3);
  await client.close();
  client = await connect({ bootstrap: page.bootstrap });
  assert.ok((await partitionsOfOrders()).every(({ replicas }) => replicas.length === 3));
  assert.match(await page.next(), /orders/);
  const lines = readFileSync(join(first.home, 'orders.txt'), 'utf8').trimEnd().split('\n');
  const found = new Set(lines);
  assert.deepEqual(
    ['the first order', ...saved].filter((value) => !found.has(value)),
    [],
  );
  assert.equal(lines.filter((line) => line.startsWith('xxx')).length, 1200);
  assert.equal(found.size, lines.length - 1199, 'no record is there twice');
  assert.deepEqual(await groupOffsets(client, 'billing'), offsets);
  assert.deepEqual(page.blocks, []);
});
