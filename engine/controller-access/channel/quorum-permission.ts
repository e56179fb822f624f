import { apiRow } from '../../protocol/api-table.ts';
import { errorCode, errorMessage } from '../../protocol/errors.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { Writer } from '../../protocol/writer.ts';
import type { Access } from '../../security/access.ts';
import { type AclOperation, clusterName } from '../../security/acl-codes.ts';

/** The first version of DescribeQuorum whose response has messages. */
const messageSince = 2;

/** The cluster ACL operation required for a request that the quorum handles itself. */
export function quorumOperation(key: number): AclOperation {
  return key === apiKey.DescribeQuorum ? 'Describe' : 'Alter';
}

/**
 * For requests that the quorum handles itself: the error response if the sender lacks the permission, otherwise null.
 */
export function quorumError(access: Access, key: number, version: number): Promise<Uint8Array> | null {
  if (access.allows(quorumOperation(key), 'Cluster', clusterName)) return null;
  return apiRow(key)!
    .loadResponse()
    .then((codec) => {
      const writer = new Writer();
      const code = errorCode.CLUSTER_AUTHORIZATION_FAILED;
      const hasMessage = key !== apiKey.DescribeQuorum || version >= messageSince;
      codec.encode(writer, { errorCode: code, ...(hasMessage ? { errorMessage: errorMessage(code) } : {}) }, version);
      return writer.toBytes();
    });
}
