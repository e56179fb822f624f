/** Reads the cluster state that a backup holds besides topics and groups. */
import { describeAcls } from '#client/acls.ts';
import type { Client, Target } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { allQuotas } from '#client/quotas.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { AccessPart, UserCredential } from './format/manifest.ts';

export const noAccess: AccessPart = { acls: null, users: [], quotas: [] };

/** Throws KafkaError. */
export async function readAccess(client: Client, warn: (text: string) => void): Promise<AccessPart> {
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
  const users: UserCredential[] = [];
  for (const { user: name, credentialInfos } of await readCredentials(client)) {
    for (const { mechanism, iterations, ...keys } of credentialInfos) {
      if (keys.salt === undefined || keys.storedKey === undefined || keys.serverKey === undefined) {
        warn('SCRAM users are left out: no broker exports their keys');
      } else {
        const [salt, storedKey, serverKey] = [base64(keys.salt), base64(keys.storedKey), base64(keys.serverKey)];
        users.push({ name, mechanism, iterations, salt, storedKey, serverKey });
      }
    }
  }
  return { acls: await describeAcls(client), users, quotas: await allQuotas(client) };
}

/** Apache Kafka does not export the keys, so in a mixed cluster the brokers are asked in turn. */
async function readCredentials(client: Client) {
  const ask = async (target: Target) => {
    const response = await client.call(apiKey.DescribeUserScramCredentials, { users: null, includeKeys: true }, target);
    throwIfError(response.errorCode, 'SCRAM users', response.errorMessage);
    return response.results;
  };
  let results = await ask({});
  for (const node of await client.admin.nodes()) {
    if (results.every(({ credentialInfos }) => credentialInfos.every(({ salt }) => salt !== undefined))) break;
    results = await ask({ node });
  }
  return results;
}

/** The highest producer ID of any transactional ID, or -1. Throws KafkaError. */
export async function highestTransactionalProducer(client: Client): Promise<bigint> {
  let highest = -1n;
  for (const node of await client.admin.nodes()) {
    const response = await client.call(apiKey.ListTransactions, {}, { node });
    throwIfError(response.errorCode, 'ListTransactions');
    for (const { producerId } of response.transactionStates) if (producerId > highest) highest = producerId;
  }
  return highest;
}
