/** Backups by a user who may not see everything. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAcls, deleteAcls, describeAcls } from '#client/acls.ts';
import { connect } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import type { AclContent } from '#engine/security/acl-filter.ts';
import { ownAuthentication } from '../../support/nodes/sasl-properties.ts';
import { Backups } from './backups.ts';
import { client, node } from './node.ts';

function acl(resource: keyof typeof aclResource, name: string, permission: 'allow' | 'deny' = 'allow'): AclContent {
  return {
    resourceType: aclResource[resource],
    resourceName: name.replace(/(?<=.)\*$/, ''),
    patternType: /.\*$/.test(name) ? aclPattern.prefixed : aclPattern.literal,
    principal: 'User:alice',
    host: '*',
    operation: aclOperation.All,
    permissionType: aclPermission[permission],
  };
}

test('a backup reports what its user is not authorized to see', async () => {
  for (const name of ['seen.public', 'seen.private']) await client.admin.createTopic({ name, partitions: 1 });
  // Without `__transaction_state`, there are no transactions to miss.
  await client.call(apiKey.DescribeTransactions, { transactionalIds: ['a'] }, { coordinatorOf: { transaction: 'a' } });
  // Earlier scenarios gave Alice some ACLs.
  await deleteAcls(client, (await describeAcls(client))!);
  const authenticate = ownAuthentication('PLAIN', { username: 'alice', password: 'alice-secret' });
  const warningsWith = async (acls: AclContent[], topics: string[] | null): Promise<string> => {
    await createAcls(client, acls);
    await applied();
    await using alice = await connect({ bootstrap: node.bootstrap, authenticate });
    try {
      return (await new Backups(alice, topics).create()).warnings.join('\n');
    } finally {
      await deleteAcls(client, acls);
    }
  };
  // The broker applies the metadata log in order, so it has the ACLs once it has a later topic.
  let markerCount = 0;
  const applied = async (): Promise<void> => {
    const name = `seen-marker-${markerCount++}`;
    await client.admin.createTopic({ name, partitions: 1 });
    await client.admin.offsets([{ topic: name, partition: 0, at: 'latest' }]);
  };
  const all = [acl('Cluster', 'kafka-cluster'), acl('Topic', '*'), acl('Group', '*'), acl('TransactionalId', '*')];
  const some = [acl('Topic', '__*'), acl('Topic', 'seen.public')];
  const hiddenTopic = 'these topics are left out, because the user may not describe them: seen.private';
  const hiddenIds = 'a transaction may be included only in part: the user may not describe all transactional IDs';
  assert.equal(await warningsWith(all, ['seen.*']), '');
  const denials = [acl('Topic', 'seen.pri*', 'deny'), acl('TransactionalId', 'payroll', 'deny')];
  assert.equal(await warningsWith([...all, ...denials], ['seen.*']), `${hiddenTopic}\n${hiddenIds}`);
  assert.match(
    await warningsWith([all[0]!, all[2]!, all[3]!, ...some], null),
    /^these topics are left out, .*(seen\.private| and \d+ more)$/,
  );
  assert.equal(await warningsWith([all[0]!, all[2]!, all[3]!, ...some], ['seen.public', 'seen.private']), hiddenTopic);
  await assert.rejects(
    warningsWith([all[0]!, all[2]!, ...some], ['seen.private']),
    /is not authorized to describe topic seen.private/,
  );
  // DescribeConfigs alone does not let the user list ACLs or log directories.
  const configsOnly = { ...all[0]!, operation: aclOperation.DescribeConfigs };
  assert.match(
    await warningsWith([configsOnly, ...some], ['seen.*']),
    /^topics that match seen\.\* may be left out.*\nshare groups .* may be left out.*\na transaction may/,
  );
});
