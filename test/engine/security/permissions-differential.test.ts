/**
 * Sends the same requests to Apache Kafka and to Millrace, from a client with the same ACLs on both. Their responses
 * must agree, as in differential-apis.test.ts.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { errorCode as errorCodes } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { CreateAclsResponse } from '#engine/protocol/generated/create-acls-response.js';
import type { DescribeAclsResponse } from '#engine/protocol/generated/describe-acls-response.js';
import type { InitProducerIdResponse } from '#engine/protocol/generated/init-producer-id-response.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import { type BothBrokers, useBothBrokers } from '../../support/apache/both-brokers.ts';
import { type ComparedNode, comparedNode, responseOf } from '../../support/apache/compared-node.ts';
import { smallGroups } from '../../support/apache/plain-node.ts';
import { TestConnection } from '../../support/clients/test-connection.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';
import type { DifferentialCase } from '../broker/differential-cases.ts';
import { aclCases, anyAcl } from './acl-cases.ts';
import { errorsOfApache, errorsOfMillrace } from './audited-rejections.ts';
import { firstAcls, firstCases, lastAcls, lastCases, topics } from './permission-cases.ts';

const auditLog = join(makeTempDir('millrace-audit-'), 'audit.log');
const properties = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
  'super.users': 'User:admin',
  'auto.create.topics.enable': 'true',
  ...smallGroups,
};

const brokersFor = useBothBrokers(properties, prepare, { 'millrace.audit.log': auditLog });

async function prepare(port: number, logDirectory: string): Promise<ComparedNode> {
  const node = await populate(port, logDirectory);
  await addAcls(port, firstAcls);
  return node;
}

/** Creates the topics, including the offsets and transaction state topics. */
async function populate(port: number, logDirectory: string): Promise<ComparedNode> {
  const client = await TestConnection.connect(port);
  const wanted = topics.map((name) => ({ name, numPartitions: 2, replicationFactor: 1 }));
  await client.call(apiKey.CreateTopics, 7, { topics: wanted, timeoutMs: 30_000 });
  const topicIds = new Map<string, string>();
  await until(async () => {
    for (const keyType of [0, 1]) {
      await client.call(apiKey.FindCoordinator, 4, { keyType, coordinatorKeys: ['open'] });
    }
    const idempotent = { transactionalId: null, transactionTimeoutMs: 1000 };
    const { errorCode: noIdsYet } = await client.call<InitProducerIdResponse>(apiKey.InitProducerId, 4, idempotent);
    if (noIdsYet !== 0) return false;
    const internal = ['__consumer_offsets', '__transaction_state'];
    const request = { topics: [...topics, ...internal].map((name) => ({ name })), allowAutoTopicCreation: false };
    const response = await client.call<MetadataResponse>(apiKey.Metadata, 12, request);
    for (const { name, topicId } of response.topics) topicIds.set(name ?? '', topicId);
    return response.topics.every(
      ({ errorCode, partitions }) => errorCode === 0 && partitions.every((p) => p.errorCode === 0),
    );
  });
  client.close();
  return comparedNode(port, logDirectory, topicIds);
}

async function addAcls(port: number, creations: readonly object[]): Promise<void> {
  const client = await TestConnection.connect(port);
  const { results } = await client.call<CreateAclsResponse>(apiKey.CreateAcls, 3, { creations });
  assert.deepEqual(
    results.map(({ errorCode }) => errorCode),
    creations.map(() => 0),
  );
  // The controller responds before the broker has applied the ACLs. Once applied, the cluster ACLs deny DescribeAcls.
  await until(async () => {
    const { errorCode, resources } = await client.call<DescribeAclsResponse>(apiKey.DescribeAcls, 3, anyAcl);
    if (creations === lastAcls) return errorCode === errorCodes.CLUSTER_AUTHORIZATION_FAILED;
    return resources.flatMap(({ acls }) => acls).length === creations.length;
  });
  client.close();
}

async function compare({ theirs, ours }: BothBrokers<ComparedNode>, cases: readonly DifferentialCase[]): Promise<void> {
  const differing: string[] = [];
  for (const one of cases) {
    const [expected, actual] = [await responseOf(theirs, one), await responseOf(ours, one)];
    try {
      assert.deepEqual(actual, expected);
    } catch (error) {
      differing.push(`${one.label}: ${(error as Error).message}`);
    }
  }
  assert.equal(differing.join('\n'), '');
}

test(`ACLs for topics, groups and transactional ids: the responses to ${firstCases.length} requests agree`, async (t) => {
  const both = brokersFor(t);
  if (both !== null) await compare(both, firstCases);
});

test('the audit logs agree: they record attempted operations, but not resources filtered from a response', async (t) => {
  const both = brokersFor(t);
  if (both === null) return;
  // Both audit logs are ordered, so once they contain this denial they contain all earlier ones.
  const last = 'secret-last';
  const request = { topics: [{ name: last }], allowAutoTopicCreation: false };
  for (const node of [both.theirs, both.ours])
    await responseOf(node, { key: apiKey.Metadata, version: 9, message: request });
  const logs = (): [string[], string[]] => [errorsOfMillrace(auditLog), errorsOfApache(both.apache.output())];
  await until(() => logs().every((errors) => errors.includes(`DESCRIBE TOPIC ${last}`)));
  const [ours, theirs] = logs();
  assert.deepEqual(ours.sort(), theirs.sort());
});

test(`ACL and quota APIs: the responses to ${aclCases.length} requests agree`, async (t) => {
  const both = brokersFor(t);
  if (both !== null) await compare(both, aclCases);
});

test(`no permissions on the cluster: the responses to ${lastCases.length} requests agree`, async (t) => {
  const both = brokersFor(t);
  if (both === null) return;
  for (const { port } of [both.theirs, both.ours]) await addAcls(port, lastAcls);
  await compare(both, lastCases);
});
