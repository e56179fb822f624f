/** The contents of full and incremental backups. */
import assert from 'node:assert/strict';
import { createHmac, hash, pbkdf2Sync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createAcls } from '#client/acls.ts';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { deleteGroup } from '#client/groups.ts';
import { changeQuotas } from '#client/quotas.ts';
import { readStored } from '#client/read-stored.ts';
import { alterCredentials } from '#client/scram-credentials.ts';
import { setShareGroupOffsets } from '#client/share-groups.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { privateApiKey } from '#engine/protocol/private-api-keys.ts';
import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { offsetAt } from '#features/backup/format/manifest.ts';
import { ownAuthentication } from '../../support/nodes/sasl-properties.ts';
import { eventually, until } from '../../support/nodes/until.ts';
import { Backups, fill, textOf } from './backups.ts';
import { client, node } from './node.ts';

async function commit(group: string, name: string, offset: number): Promise<void> {
  const partitions = [{ partitionIndex: 0, committedOffset: BigInt(offset), committedMetadata: `at ${offset}` }];
  const request = { groupId: group, topics: [{ name, partitions }] };
  const response = await client.call(apiKey.OffsetCommit, request, { coordinatorOf: { group }, newestVersion: 9 });
  assert.equal(response.topics[0]!.partitions[0]!.errorCode, 0);
}

const logOf = (topic: string) => readFileSync(join(node.directory, `${topic}-0`, `${'0'.repeat(20)}.log`));

function ruleFor(user: string, operation: keyof typeof aclOperation, resource: keyof typeof aclResource) {
  const codes = {
    resourceType: aclResource[resource],
    patternType: aclPattern.literal,
    operation: aclOperation[operation],
  };
  const resourceName = resource === 'Cluster' ? 'kafka-cluster' : '*';
  return { ...codes, resourceName, principal: `User:${user}`, host: '*', permissionType: aclPermission.allow };
}

test('a backup includes topics, delayed records, groups, ACLs, users and quotas', async () => {
  await client.admin.createTopic({ name: 'orders', partitions: 3, configs: { 'retention.ms': '123456789' } });
  await client.admin.createTopic({ name: 'later', partitions: 1, configs: { 'millrace.delayed.delivery': 'true' } });
  await fill(client, 'orders', 100);
  await using producer = client.producer();
  await producer.send({
    topic: 'later',
    value: 'waits',
    headers: [{ key: 'millrace.deliver-after', value: '9000000' }],
  });
  await commit('billing', 'orders', 40);
  await commit('ahead', 'orders', 5000);
  await setShareGroupOffsets(client, 'workers', [{ topic: 'orders', partition: 0, offset: 7 }]);
  const set = new Map([['share.record.lock.duration.ms', '20000']]);
  await alterConfigs(client, { type: resourceType.group, name: 'workers' }, { set });
  const rule = ruleFor('alice', 'Describe', 'Cluster');
  await createAcls(client, [rule]);
  await alterCredentials(client, 'bob', { set: [{ mechanism: scramMechanisms[0]!, password: 'bob-secret' }] });
  const quota = { entity: { user: 'bob' }, limits: { producer_byte_rate: 1000 } };
  await changeQuotas(client, [quota]);

  const backups = new Backups(client, null);
  const manifest = await backups.create();
  assert.deepEqual(
    manifest.topics.map(({ name, partitionCount, replicationFactor }) => [name, partitionCount, replicationFactor]),
    [
      ['later', 1, 1],
      ['orders', 3, 1],
    ],
  );
  assert.equal(manifest.topics[1]!.id, (await client.admin.topic('orders')).id);
  assert.deepEqual(manifest.topics[1]!.configs, { 'retention.ms': '123456789' });
  assert.ok(BigInt(manifest.highestProducerId) >= 1n);
  const [orders, later] = [await backups.read(manifest, 'orders'), await backups.read(manifest, 'later')];
  assert.ok(orders.bytes.equals(logOf('orders')) && orders.entry.segments.length > 4);
  assert.ok(later.bytes.equals(logOf('later')) && later.bytes.includes('waits'));
  assert.deepEqual(
    [later, orders].map(({ entry }) => entry.segments[0]!.hasDelayMarks),
    [true, false],
  );
  assert.deepEqual(
    (await backups.place.groups(manifest)).groups.map(({ name, type, configs, offsets: [first] }) => {
      return [name, type, configs, first!.offset, first!.metadata];
    }),
    [
      ['ahead', 'classic', {}, 100, 'at 5000'],
      ['billing', 'classic', {}, 40, 'at 40'],
      ['workers', 'share', Object.fromEntries(set), 7, ''],
    ],
  );
  const { acls, quotas, users } = await backups.place.access(manifest);
  assert.deepEqual([acls, quotas], [[rule], [quota]]);
  const salted = pbkdf2Sync('bob-secret', Buffer.from(users[0]!.salt, 'base64'), users[0]!.iterations, 32, 'sha256');
  const keyOf = (name: string) => createHmac('sha256', salted).update(name).digest();
  assert.equal(users[0]!.storedKey, hash('sha256', keyOf('Client Key'), 'base64'));
  assert.equal(users[0]!.serverKey, keyOf('Server Key').toString('base64'));
});

test('a backup needs ClusterAction for SCRAM keys and to pause commits, and the documented ACLs suffice', async () => {
  const login = ownAuthentication('PLAIN', { username: 'alice', password: 'alice-secret' });
  await using alice = await connect({ bootstrap: node.bootstrap, authenticate: login });
  const plain = await alice.call(apiKey.DescribeUserScramCredentials, { users: null });
  const { mechanism: _, iterations: __, ...secrets } = plain.results[0]!.credentialInfos[0]!;
  assert.deepEqual(secrets, { unknownTaggedFields: [] });
  const keys = await alice.call(apiKey.DescribeUserScramCredentials, {
    users: null,
    includeKeys: true,
  });
  const hold = await alice.call(privateApiKey.HoldCommits, { holdCommitsMs: 1000 });
  const refused = errorCode.CLUSTER_AUTHORIZATION_FAILED;
  assert.deepEqual([keys.errorCode, keys.results, hold.errorCode], [refused, [], refused]);
  await assert.rejects(new Backups(alice, null).create(), /SCRAM users: CLUSTER_AUTHORIZATION_FAILED/);
  await createAcls(client, [
    ...(['ClusterAction', 'DescribeConfigs'] as const).map((each) => ruleFor('alice', each, 'Cluster')),
    ...(['Read', 'DescribeConfigs'] as const).map((each) => ruleFor('alice', each, 'Topic')),
    ...(['Describe', 'DescribeConfigs'] as const).map((each) => ruleFor('alice', each, 'Group')),
    ruleFor('alice', 'Describe', 'TransactionalId'),
  ]);
  const [hers, all] = [await new Backups(alice, null).create(), await new Backups(client, null).create()];
  assert.deepEqual(
    [hers.topics.map(({ sizeBytes }) => sizeBytes), hers.access],
    [all.topics.map(({ sizeBytes }) => sizeBytes), all.access],
  );
});

test("an incremental backup copies only new records, and keeps the groups' offset history", async () => {
  await client.admin.createTopic({ name: 'growing', partitions: 1 });
  await fill(client, 'growing', 100);
  await commit('reader', 'growing', 10);
  await commit('leaver', 'growing', 10);
  const backups = new Backups(client, ['grow*']);
  const first = await backups.create();
  assert.deepEqual([(await backups.create()).addedBytes, first.addedBytes], [0, logOf('growing').length]);
  await fill(client, 'growing', 30);
  const timesMs: number[] = [];
  for (const offset of [20, 30, 125]) {
    timesMs.push(Date.now());
    await until(() => Date.now() > timesMs.at(-1)! + 2);
    await commit('reader', 'growing', offset);
    await sleep(2);
  }
  assert.equal(await deleteGroup(client, 'leaver'), null);
  const second = await backups.create();
  assert.equal(second.addedBytes, logOf('growing').length - first.addedBytes);
  assert.ok((await backups.read(second, 'growing')).bytes.equals(logOf('growing')));
  const { groups, historyFromMs } = await backups.place.groups(second);
  assert.deepEqual([groups.map(({ name }) => name), historyFromMs > first.takenAtMs], [['reader'], true]);
  assert.deepEqual(
    [0, ...timesMs, Date.now()].map((ms) => offsetAt(groups[0]!.offsets[0]!, ms)),
    [null, 10, 20, 30, 125],
  );

  await client.admin.deleteRecords([{ topic: 'growing', partition: 0, offset: 62 }]);
  const third = await backups.create();
  assert.ok(third.addedBytes === 0 && third.topics[0]!.sizeBytes < second.topics[0]!.sizeBytes - 40_000);
  for (const manifest of [third, await backups.create({ isFull: true })]) {
    assert.equal((await backups.read(manifest, 'growing')).committed.length, 130 - 62);
  }
  await assert.rejects(backups.create({ topics: ['growing', 'groing'] }), /has no topic groing/);
});

test('a missing topic in --topics does not stop the backup of the others', async () => {
  for (const name of ['stays', 'goes']) await client.admin.createTopic({ name, partitions: 1 });
  const backups = new Backups(client, ['stays', 'goes']);
  await backups.create();
  await client.admin.deleteTopic('goes');
  const { topics, warnings } = await backups.create();
  assert.deepEqual(
    [topics.map(({ name }) => name), warnings],
    [['stays'], ['topic goes is left out: the cluster no longer has it']],
  );
});

test('many small segments are merged', async () => {
  await client.admin.createTopic({ name: 'trickle', partitions: 1 });
  const backups = new Backups(client, ['trickle']);
  const counts: number[] = [];
  while (counts.length < 33) {
    await fill(client, 'trickle', 1);
    counts.push((await backups.create({ segmentBytes: 1e6 })).topics[0]!.segmentCount);
  }
  assert.deepEqual(counts.slice(-2), [32, 1]);
});

test('deleting records during a backup advances the start offset in the backup', async () => {
  await client.admin.createTopic({ name: 'expiring', partitions: 1 });
  await fill(client, 'expiring', 200);
  const backups = new Backups(client, ['expiring']);
  const manifest = await backups.createWhile(() =>
    client.admin.deleteRecords([{ topic: 'expiring', partition: 0, offset: 150 }]),
  );
  const { entry, committed } = await backups.read(manifest);
  assert.deepEqual([entry.startOffset, entry.endOffset, committed.length], [150, 200, 50]);
});

test('a topic recreated during a backup is left out, and the next backup has the new topic', async () => {
  for (const name of ['twice', 'twice-not']) await client.admin.createTopic({ name, partitions: 1 });
  await fill(client, 'twice', 200);
  const backups = new Backups(client, ['twice*']);
  const manifest = await backups.createWhile(async () => {
    await client.admin.deleteTopic('twice');
    await client.admin.createTopic({ name: 'twice', partitions: 1 });
    await fill(client, 'twice', 250, 'new');
  });
  assert.deepEqual(
    manifest.topics.map(({ name }) => name),
    ['twice-not'],
  );
  assert.deepEqual(manifest.warnings, ['topic twice is left out: it was deleted during the backup']);
  const { committed } = await backups.read(await backups.create(), 'twice');
  assert.equal(committed.filter(({ value }) => textOf(value).startsWith('new')).length, 250);
});

/** Writes the keys 0 … 199 again, and waits until the cleaner has removed their older records. */
async function rewrite(label: string): Promise<void> {
  const from = { topic: 'table', partition: 0 };
  await fill(client, 'table', 200, label);
  await eventually(async () => {
    await fill(client, 'table', 1, 'roll', 1000);
    const records = await Array.fromAsync(readStored(client, from));
    return records.filter(({ key }) => Number(textOf(key)) < 200).length === 200;
  });
}

test('compaction during a backup loses no key, and backups of a compacted topic stay bounded', async () => {
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '50', 'min.cleanable.dirty.ratio': '0' };
  await client.admin.createTopic({ name: 'table', partitions: 1, configs });
  await fill(client, 'table', 200, 'old');
  const backups = new Backups(client, ['table']);
  const { committed } = await backups.read(await backups.createWhile(() => rewrite('new')));
  const table = new Map(committed.map(({ key, value }) => [textOf(key), textOf(value).slice(0, 3)]));
  assert.equal([...table.values()].filter((value) => value === 'new').length, 200);
  // One copy has about 210 kB. A backup may grow to three copies before it is recreated, and these rounds write five.
  for (let round = 0; round < 4; round++) {
    await rewrite('next');
    const { sizeBytes } = (await backups.create()).topics[0]!;
    assert.ok(sizeBytes < 850_000, `${sizeBytes} bytes in round ${round}`);
  }
});

for (const isBriefly of [false, true]) {
  const when = isBriefly ? 'while delete.retention.ms was lowered' : 'between two backups';
  test(`a key whose tombstone was written and removed ${when} is absent from the next backup`, async () => {
    const name = `forgetful-${isBriefly}`;
    const configs = { 'cleanup.policy': 'compact', 'segment.ms': '50', 'min.cleanable.dirty.ratio': '0' };
    const resource = { type: resourceType.topic, name };
    const lower = () => alterConfigs(client, resource, { set: new Map([['delete.retention.ms', '1']]) });
    await client.admin.createTopic({ name, partitions: 1, configs });
    if (!isBriefly) await lower();
    await fill(client, name, 500);
    const backups = new Backups(client, [name]);
    await backups.create();
    if (isBriefly) await lower();
    await using producer = client.producer();
    await producer.send({ topic: name, key: '7', value: null });
    const hasKey = (records: readonly { key: Uint8Array | null }[]) => records.some(({ key }) => textOf(key) === '7');
    await eventually(async () => {
      await fill(client, name, 1, 'roll', 1000);
      return !hasKey(await Array.fromAsync(readStored(client, { topic: name, partition: 0 })));
    });
    if (isBriefly) await alterConfigs(client, resource, { remove: ['delete.retention.ms'] });
    assert.equal(hasKey((await backups.read(await backups.create())).committed), false);
  });
}
