import { errorCode } from '../../protocol/errors.ts';
import type { DescribeUserScramCredentialsRequest } from '../../protocol/generated/describe-user-scram-credentials-request.js';
import type { DescribeUserScramCredentialsResponse } from '../../protocol/generated/describe-user-scram-credentials-response.js';
import type { Init } from '../../protocol/types.ts';
import { clusterName } from '../../security/acl-codes.ts';
import { checkedBy, needs } from '../../security/checks/authorization.ts';
import { describeCluster } from '../../security/checks/cluster.ts';
import type { CredentialRecords } from '../../security/sasl/credential-table.ts';
import { scramMechanisms } from '../../security/sasl/mechanisms.ts';
import type { Respond } from '../api-response.ts';
import type { Request } from '../request.ts';

type Result = NonNullable<Init<DescribeUserScramCredentialsResponse>['results']>[number];

export const mayDescribeScramCredentials = checkedBy(describeCluster.check, ...describeCluster.needs, {
  ...needs('ClusterAction', 'Cluster', 'with the extension `includeKeys`'),
  isInHandler: true,
});

/**
 * DescribeUserScramCredentials (KIP-554): mechanisms and iterations of the named users, or of all. A backup asks for
 * their keys too, and needs ClusterAction for that: the permission with which nodes read them in the metadata log.
 */
export function handleDescribeUserScramCredentials(
  { users, includeKeys }: DescribeUserScramCredentialsRequest,
  { access }: Request,
  credentials: CredentialRecords,
  respond: Respond<DescribeUserScramCredentialsResponse>,
): void {
  const withKeys = includeKeys === true;
  if (withKeys && !access.allows('ClusterAction', 'Cluster', clusterName)) {
    respond({ errorCode: errorCode.CLUSTER_AUTHORIZATION_FAILED, errorMessage: 'The keys need ClusterAction.' });
    return;
  }
  const isAll = users === null || users.length === 0;
  const names = isAll ? Array.from(credentials.allScram(), ({ name }) => name) : users.map(({ name }) => name);
  const results = Array.from(
    Map.groupBy(names, (name) => name),
    ([user, { length }]) => describe(user, !isAll && length > 1, credentials, withKeys),
  );
  respond({ results });
}

function describe(user: string, isRepeated: boolean, credentials: CredentialRecords, withKeys: boolean): Result {
  if (isRepeated) {
    const errorMessage = `Cannot describe SCRAM credentials for the same user twice in a single request: ${user}`;
    return { user, errorCode: errorCode.DUPLICATE_RESOURCE, errorMessage };
  }
  const credentialInfos = scramMechanisms.flatMap(({ number: mechanism }) => {
    const found = credentials.scram(mechanism, user);
    if (found === undefined) return [];
    const { iterations, salt, storedKey, serverKey } = found;
    return [{ mechanism, iterations, ...(withKeys && { salt, storedKey, serverKey }) }];
  });
  if (credentialInfos.length > 0) return { user, credentialInfos };
  const errorMessage = `Attempt to describe a user credential that does not exist: ${user}`;
  return { user, errorCode: errorCode.RESOURCE_NOT_FOUND, errorMessage };
}
