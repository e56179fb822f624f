/** The job queue over TLS and SASL, as a user who may use the queue but not configure its group. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAcls, describeAcls } from '#client/acls.ts';
import { alterConfigs } from '#client/alter-configs.ts';
import { connect } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { aclOperation, aclPattern, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import { openQueue } from '#features/embed/queue.ts';
import { smallGroups } from '../../../support/apache/plain-node.ts';
import { freePorts } from '../../../support/nodes/free-port.ts';
import { startMillrace } from '../../../support/nodes/millrace.ts';
import { jaas, saslClient } from '../../../support/nodes/sasl-properties.ts';
import { TestCertificates } from '../../../support/nodes/test-certificates.ts';
import { until } from '../../../support/nodes/until.ts';

test('a worker needs only Read, and warns that it cannot check the configs of its group', async (t) => {
  const certificates = new TestCertificates();
  const [port, controllerPort, securePort] = await freePorts(3);
  const brokers = `localhost:${securePort}`;
  const listeners = `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort},SECURE://${brokers}`;
  const nodeProperties = {
    ...smallGroups,
    listeners,
    'advertised.listeners': listeners,
    'controller.quorum.bootstrap.servers': `127.0.0.1:${controllerPort}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL',
    'listener.name.secure.sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.secure.plain.sasl.jaas.config': jaas('PLAIN', { user_admin: 'admin-secret' }),
    ...certificates.properties(certificates.keyStore('node', ['localhost'])),
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
    'group.share.assignment.interval.ms': '0',
  };
  await startMillrace({ properties: nodeProperties }, t);
  await using client = await connect({ bootstrap: `127.0.0.1:${port}` });
  await client.admin.createTopic({ name: 'mails', partitions: 1 });
  const set = new Map([['share.auto.offset.reset', 'earliest']]);
  await alterConfigs(client, { type: resourceType.group, name: 'mailers' }, { set });
  const rule = {
    principal: 'User:admin',
    host: '*',
    patternType: aclPattern.literal,
    permissionType: aclPermission.allow,
  };
  await createAcls(client, [
    { ...rule, resourceType: aclResource.Topic, resourceName: 'mails', operation: aclOperation.Read },
    { ...rule, resourceType: aclResource.Topic, resourceName: 'mails', operation: aclOperation.Write },
    { ...rule, resourceType: aclResource.Group, resourceName: 'mailers', operation: aclOperation.Read },
  ]);
  await until(async () => (await describeAcls(client))?.length === 3);
  const warnings = t.mock.method(process, 'emitWarning', () => {});
  const properties = { ...saslClient('PLAIN'), ...certificates.properties(), 'security.protocol': 'SASL_SSL' };
  await using queue = await openQueue({ brokers, topic: 'mails', group: 'mailers', properties });
  await queue.add('hello');
  const data = await new Promise((resolve, reject) => queue.work((job) => resolve(job.data)).closed.catch(reject));
  assert.equal(data, 'hello');
  assert.match(String(warnings.mock.calls[0]?.arguments[0]), /configs of group mailers may not be checked or set/);

  await using other = await openQueue({ brokers, topic: 'mails', group: 'others', properties });
  await assert.rejects(other.work(() => {}).closed, /GROUP_AUTHORIZATION_FAILED/);
});
