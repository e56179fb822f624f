/** SCRAM credentials of users (KIP-554). Passwords are salted in this process and never leave it. */
import { digests } from '#engine/io/digests.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { type ScramMechanism, scramIterations, scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { saltPassword } from '#engine/security/sasl/scram-keys.ts';
import type { Client, Target } from './client.ts';
import { throwIfError } from './errors.ts';

export interface ScramUserDescription {
  readonly name: string;
  /** The mechanism is undefined if this version does not know it. */
  readonly credentials: readonly { readonly mechanism: ScramMechanism | undefined; readonly iterations: number }[];
}

/** Users that have credentials: the named one, or all. Throws KafkaError. */
export async function describeCredentials(
  client: Client,
  user?: string,
  target: Target = {},
): Promise<ScramUserDescription[]> {
  const users = user === undefined ? null : [{ name: user }];
  const response = await client.call(apiKey.DescribeUserScramCredentials, { users }, target);
  throwIfError(response.errorCode, 'DescribeUserScramCredentials', response.errorMessage);
  return response.results.flatMap((result) => {
    if (result.errorCode === errorCode.RESOURCE_NOT_FOUND) return [];
    throwIfError(result.errorCode, `user ${result.user}`, result.errorMessage);
    const credentials = result.credentialInfos.map(({ mechanism: number, iterations }) => {
      return { mechanism: scramMechanisms.find((each) => each.number === number), iterations };
    });
    return [{ name: result.user, credentials }];
  });
}

export interface NewCredential {
  readonly mechanism: ScramMechanism;
  readonly password: string;
  readonly iterations?: number;
}

export interface CredentialChanges {
  readonly set?: readonly NewCredential[];
  readonly remove?: readonly ScramMechanism[];
}

/** Sends all changes in one request; brokers accept only one for each user. Throws KafkaError. */
export async function alterCredentials(
  client: Client,
  user: string,
  { set = [], remove = [] }: CredentialChanges,
): Promise<void> {
  const upsertions = await Promise.all(
    set.map(async ({ mechanism, password, iterations = scramIterations.min }) => {
      const salted = await saltPassword(digests, mechanism, password, iterations);
      return { name: user, mechanism: mechanism.number, ...salted };
    }),
  );
  const deletions = remove.map(({ number }) => ({ name: user, mechanism: number }));
  const request = { upsertions, deletions };
  const { results } = await client.call(apiKey.AlterUserScramCredentials, request, { controller: true });
  for (const each of results) throwIfError(each.errorCode, `user ${each.user}`, each.errorMessage);
}
