import type { Client } from '#client/client.ts';
import { type ListedType, listingGaps } from '#client/listing.ts';
import { allows, mayOnCluster } from '#client/permitted.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { HttpError } from '../../common/http-error.ts';
import type { Call, Route } from '../http/route.ts';
import { requiredText } from './query.ts';
import type { ConsoleServices } from './services.ts';

const listedTypes = new Map<string, ListedType>([
  ['topics', 'Topic'],
  ['groups', 'Group'],
  ['transactions', 'TransactionalId'],
]);
/** The last DescribeGroups version that describes a nonexistent group instead of returning an error. */
const describesMissingGroups = 5;

/** Reports what the caller cannot see or do, so that the console can explain it. */
export function accessRoutes(services: ConsoleServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/console/api/gaps',
      query: { of: 'string' },
      summary: 'Why the lists of `topics`, `groups` or `transactions` may be incomplete; empty if they are complete',
      handle: async (call) => {
        const type = listedTypes.get(requiredText(call, 'of'));
        if (type === undefined) throw new HttpError(422, 'of must be topics, groups or transactions');
        return listingGaps(await services.client(), type);
      },
    },
    {
      method: 'GET',
      path: '/console/api/denied-operations',
      query: { topic: 'string', group: 'string', schemas: 'boolean', newTopic: 'string', transactionalId: 'string' },
      summary:
        'The operations that the caller is known to be denied on a topic, a group, a transactional ID, the schemas, or else the cluster',
      handle: (call) => deniedOperations(services, call),
    },
  ];
}

async function deniedOperations(
  services: ConsoleServices,
  call: Call,
): Promise<{ resource: string; denied: string[] }> {
  const client = await services.client();
  // The permissions differ between subjects, and the registry's errors name the missing one.
  if (call.flag('schemas') && services.hasSubjectAcls) return { resource: 'the schemas', denied: [] };
  const topic = call.flag('schemas') ? services.schemasTopic : call.text('topic');
  const group = call.text('group');
  if (topic !== undefined) return { resource: `topic ${topic}`, denied: await deniedOnTopic(client, topic) };
  if (group !== undefined) return { resource: `group ${group}`, denied: await deniedOnGroup(client, group) };
  const newTopic = call.text('newTopic');
  if (newTopic !== undefined)
    return { resource: `topic ${newTopic}`, denied: await deniedOnNewTopic(client, newTopic) };
  const id = call.text('transactionalId');
  if (id !== undefined)
    return { resource: `transactional ID ${id}`, denied: await deniedOnTransactionalId(client, id) };
  const [mayDescribe, mayAlter, mayConfigure] = await Promise.all(
    (['Describe', 'Alter', 'AlterConfigs'] as const).map((each) => mayOnCluster(client, each)),
  );
  // Without Describe, brokers report no operations. Alter would imply it, but AlterConfigs would not.
  const denied = [...(mayAlter ? [] : ['Alter']), ...(mayConfigure || !mayDescribe ? [] : ['AlterConfigs'])];
  return { resource: 'the cluster', denied };
}

async function deniedOnTopic(client: Client, name: string): Promise<string[]> {
  const request = { topics: [{ name }], allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true };
  const [topic] = (await client.call(apiKey.Metadata, request)).topics;
  const implyingDescribe = ['Read', 'Write', 'Delete', 'Alter'] as const;
  if (topic!.errorCode === errorCode.TOPIC_AUTHORIZATION_FAILED) return [...implyingDescribe];
  return [...implyingDescribe, 'AlterConfigs' as const].filter(
    (each) => !allows(topic!.topicAuthorizedOperations, each),
  );
}

/** Create does not imply Describe, so the authorized operations in Metadata do not reveal it. */
async function deniedOnNewTopic(client: Client, name: string): Promise<string[]> {
  const request = { topics: [{ name, numPartitions: 1, replicationFactor: 1 }], validateOnly: true };
  const [topic] = (await client.call(apiKey.CreateTopics, request, { controller: true })).topics;
  return topic!.errorCode === errorCode.TOPIC_AUTHORIZATION_FAILED ? ['Create'] : [];
}

/**
 * No API reports these operations, but brokers authorize a request before they validate it. This one cannot fence the
 * producer, because both its timeout and its epoch without a producer ID are invalid.
 */
async function deniedOnTransactionalId(client: Client, transactionalId: string): Promise<string[]> {
  const request = { transactionalId, transactionTimeoutMs: -1, producerId: -1n, producerEpoch: 0 };
  const response = await client.call(apiKey.InitProducerId, request);
  return response.errorCode === errorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED ? ['Write'] : [];
}

async function deniedOnGroup(client: Client, group: string): Promise<string[]> {
  const request = { groups: [group], includeAuthorizedOperations: true };
  const options = { coordinatorOf: { group }, newestVersion: describesMissingGroups };
  const [found] = (await client.call(apiKey.DescribeGroups, request, options)).groups;
  return (['Read', 'Delete', 'AlterConfigs'] as const).filter((each) => !allows(found!.authorizedOperations, each));
}
