/** A standby through restarts, drills and failbacks. Each test has a mirror and topics of its own. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, test } from 'node:test';
import { commitOffsets } from '#client/groups.ts';
import { setShareGroupOffsets, shareGroupOffsets } from '#client/share-groups.ts';
import { mirrorStateTopic } from '#engine/base/mirror.ts';
import { lowerOffsets } from '#features/mirror/admin/truncated-offsets.ts';
import { untilFailed } from '../../support/clients/mirrored-logs.ts';
import { startGatewayBeside } from '../../support/nodes/gateway-beside.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { tieredAtOnce, tieringProperties } from '../../support/nodes/tiered-topic.ts';
import { until } from '../../support/nodes/until.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { OperatedSite } from './site.ts';

const start = (more = {}) =>
  OperatedSite.start({ ...tieringProperties(tempDirFor({ after })), 'log.cleaner.backoff.ms': 100, ...more });
const [east, west] = await Promise.all([start(), start()]);
after(() => Promise.all([east, west].map((site) => site[Symbol.asyncDispose]())));

/** The mirror selects the topics that begin with its name. */
const mirror = (name: string, flags = '', status = 0) =>
  west.run(`mirror create ${name} ${east.asSource} --topics ${name}.* ${flags}`, status);
const untilStored = (pattern: RegExp) =>
  until(
    async () =>
      (await west.client.admin.findTopic(mirrorStateTopic)) !== null &&
      (await west.cluster.read(mirrorStateTopic)).some(({ key, value }) => pattern.test(`${key} ${value}`)),
    `${pattern} is stored`,
  );

async function failOver(site: OperatedSite, name: string): Promise<void> {
  await site.run(`mirror failover ${name} --yes`);
  await site.run(`mirror delete ${name}`);
}

test("a partition's failure and lag survive mirror alter and a restart, even if the source is down", async () => {
  await using doomed = await start();
  const configs = {
    'cleanup.policy': 'compact',
    'delete.retention.ms': 0,
    'min.cleanable.dirty.ratio': 0,
    'internal.segment.bytes': 100,
  };
  await doomed.fill('table', configs);
  await Promise.all([doomed.fill('clash'), west.fill('clash')]);
  await west.run(`mirror create table ${doomed.asSource} --topics table,clash`, 1);
  await untilStored(/^table\/partitions.*"endOffset":3/);
  await west.run('mirror pause table');
  await doomed.cluster.produce('table', [{ key: 'a', value: null }]);
  await until(async () => {
    await doomed.write('table', 'z');
    return (await doomed.cluster.read('table')).every(({ key }) => key !== 'a');
  });
  const lag = (await doomed.offset('table', 'latest')) - 3;
  await doomed.run('config topic table --set delete.retention.ms=86400000');
  await west.run('mirror resume table');
  await untilFailed(west.client, 'table', 'table', 'compacted');
  await west.untilPrints('config topic table', /delete.retention.ms +86400000/);
  await west.run('mirror alter table --no-throttle');
  assert.match(await west.promote('table', 1), /table-0 has failed/);
  await untilStored(/^table\/partitions.*compacted/);
  await doomed.cluster.nodes[0].kill();
  await west.restart();
  await untilFailed(west.client, 'table', 'table', 'compacted');
  await west.untilPrints('mirror status table', /Topic clash is not mirrored/, 1);
  const report = await west.run('mirror failover table --yes');
  assert.match(
    report,
    new RegExp(`last known lag is ${lag} records.*table-0 failed at offset 3.*last copied at 20`, 's'),
  );
  assert.equal((await west.client.admin.topic(mirrorStateTopic)).isInternal, true);
  await west.run('mirror delete table');
  await untilStored(/^table\/partitions\/table-0 null/);
});

test("a failover reports the lag as unknown if the mirror's state topic was deleted", async () => {
  await east.fill('lost');
  await mirror('lost');
  await untilStored(/^lost\/partitions.*"endOffset":3/);
  await west.run('mirror pause lost');
  await west.restart('stop');
  await west.client.admin.deleteTopic(mirrorStateTopic);
  await west.restart();
  const report = await west.run('mirror failover lost --yes');
  assert.match(report, /The lag of 1 partition is unknown/);
  assert.doesNotMatch(report, /0 records/);
});

test('retention at the source does not fail an initial copy or an empty log, and the gap is reported', async () => {
  await east.cluster.createTopics({ first: { partitions: 1 } });
  for (let count = 0; count < 4; count++) await east.cluster.produce('first', [{ value: randomBytes(500_000) }]);
  const purge = (offset: number) => east.client.admin.deleteRecords([{ topic: 'first', partition: 0, offset }]);
  await mirror('first', '--throttle 1kB');
  await west.untilEnd('first', 1);
  await purge(3);
  await west.run('mirror alter first --no-throttle');
  await west.untilEnd('first', 4);
  await purge(4);
  await until(async () => (await west.offset('first', 'earliest')) === 4);
  await west.run('mirror pause first');
  await east.write('first', 'ab');
  await purge(5);
  await west.run('mirror resume first');
  assert.match(await west.promote('first'), /The source deleted 3 offsets of topic first before/);
  assert.equal(await west.text('first'), 'b');
});

test('a tiered topic fails back repeatedly, truncating diverged records and lowering group offsets', async () => {
  await east.fill('drill', { ...tieredAtOnce, 'retention.ms': -1 });
  await mirror('drill');
  let expected = 'abc';
  for (const value of 'de') {
    await west.untilEnd('drill', expected.length);
    await failOver(west, 'drill');
    await west.write('drill', 'T');
    assert.match(await mirror('drill', '--reverse'), /^warning .*\(diverged\)/m);
    assert.match(
      await west.run('mirror recover drill --yes'),
      new RegExp(`Truncates the log to offset ${expected.length}`),
    );
    await failOver(west, 'drill');

    await east.write('drill', 'XY');
    await east.commit('only-east', 'drill', expected.length + 2);
    await until(async () => (await east.offset('drill', 'earliest-local')) === expected.length + 2);
    await west.write('drill', value);
    await east.run(`mirror create drill ${west.asSource} --topics drill --reverse`);
    await east.run('mirror recover drill --yes');
    await east.promote('drill');
    await east.run('mirror delete drill');
    assert.equal(await east.committed('only-east', 'drill'), expected.length);
    expected += value;
    await until(async () => (await east.offset('drill', 'earliest-local')) === expected.length);
    assert.equal(await east.text('drill'), expected);
    await mirror('drill', '--reverse');
  }
});

test("a recovered primary has the standby's schemas after a failback", async () => {
  await using atEast = await startGatewayBeside(east.cluster.address, new MemoryLogger());
  const subjects = `http://127.0.0.1:${atEast.ports[0]}/subjects`;
  const register = async ({ ports }: typeof atEast, type: string) => {
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: `"${type}"` }),
    };
    const response = await fetch(`http://127.0.0.1:${ports[0]}/subjects/${type}/versions`, request);
    assert.ok(response.ok, await response.clone().text());
    return ((await response.json()) as { id: number }).id;
  };
  await register(atEast, 'string');
  await mirror('registry', '--topics _schemas');
  await west.untilEnd('_schemas', await east.offset('_schemas', 'latest'));
  await failOver(west, 'registry');
  await using atWest = await startGatewayBeside(west.cluster.address, new MemoryLogger());
  assert.deepEqual([await register(atEast, 'int'), await register(atWest, 'long')], [2, 2]);
  await east.run(`mirror create registry ${west.asSource} --topics _schemas --reverse`);
  await east.run('mirror recover registry --yes');
  await east.promote('registry');
  await until(async () => (await (await fetch(subjects)).text()) === '["long","string"]');
  assert.equal(await register(atEast, 'float'), 3);
});

test('offsets stop where a partition has diverged, and those that a recovery lowers rise only after its truncation', async () => {
  const offsetsHere = async () => {
    const isListed = (await west.client.admin.groups()).some(({ groupId }) => groupId === 'refill-queue');
    const queue = isListed ? await shareGroupOffsets(west.client, 'refill-queue') : [];
    return `${await west.committed('refill-group', 'refill')} ${queue[0]?.startOffset}`;
  };
  const lowerTo = (offset: number) => lowerOffsets(west.client, new Map([['refill-0', offset]]), assert.fail);
  const untilRefreshed = async () => {
    for (const offset of [1, 2]) {
      await east.commit('refill-other', 'refill', offset);
      await until(async () => (await west.committed('refill-other', 'refill')) === offset);
    }
  };
  await east.fill('refill');
  await mirror('refill');
  await west.untilEnd('refill', 3);
  await failOver(west, 'refill');
  await Promise.all([east.write('refill', 'de'), west.write('refill', 'xy')]);
  await mirror('refill', '--reverse');
  await untilStored(/refill-0.*diverged/);
  await east.commit('refill-group', 'refill', 5);
  await setShareGroupOffsets(east.client, 'refill-queue', [{ topic: 'refill', partition: 0, offset: 5 }]);
  await until(async () => (await offsetsHere()) === '3 3', 'the offsets are copied up to the divergence');

  // The refreshes that copy another group run between a lowering and the truncation.
  await west.commit('refill-group', 'refill', 5);
  await lowerTo(3);
  await untilRefreshed();
  assert.equal(await offsetsHere(), '3 3');
  await west.run('mirror recover refill --yes');
  await until(async () => (await offsetsHere()) === '5 5', 'the offsets follow the new records');
  assert.equal(await west.text('refill'), 'abcde');

  // This is the state after a recovery of offsets that were copied before the divergence was found.
  await lowerTo(3);
  await until(async () => (await offsetsHere()) === '5 5', 'unchanged offsets are copied again');

  // The source has lost this epoch, so the group had consumed other records.
  const commitIn = (leaderEpoch: number) =>
    commitOffsets(east.client, 'refill-group', [
      { topic: 'refill', partition: 0, offset: 5, leaderEpoch, metadata: '' },
    ]);
  await commitIn(1000);
  await untilRefreshed();
  await lowerTo(3);
  await untilRefreshed();
  await until(async () => (await offsetsHere()) === '3 5', 'only the offset without an epoch is copied again');
  await commitIn(0);
  await until(async () => (await offsetsHere()) === '5 5', 'an offset within its epoch is copied again');
});
