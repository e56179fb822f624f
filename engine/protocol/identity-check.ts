/**
 * Asks a peer whether it is the expected node (KIP-1242). Send the request after authentication, because Apache Kafka
 * does not compare the IDs before it. Its controllers accept the request, but never compare them.
 */
import { errorCode } from './errors.ts';
import { encodeApiVersionsRequest } from './generated/api-versions-request.js';
import { Reader } from './reader.ts';
import { Writer } from './writer.ts';

export interface NodeIdentity {
  readonly clusterId: string;
  readonly nodeId: number;
}

/** `unchecked`: the peer does not support the check, like Apache Kafka before 4.4. */
export type IdentityOutcome = 'accepted' | 'rejected' | 'unchecked';

/** The first version of ApiVersions that names the expected node. */
export const identityCheckVersion = 5;

export function identityRequest({ clusterId, nodeId }: NodeIdentity, clientSoftwareVersion: string): Uint8Array {
  const writer = new Writer();
  const request = { clientSoftwareName: 'millrace', clientSoftwareVersion, clusterId, nodeId };
  encodeApiVersionsRequest(writer, request, identityCheckVersion);
  return writer.toBytes();
}

/** An older peer responds in version 0, but every version begins with the error code. */
export function identityOutcome(response: Uint8Array): IdentityOutcome {
  const code = response.length < 2 ? undefined : new Reader(response).int16();
  if (code === errorCode.NONE) return 'accepted';
  return code === errorCode.REBOOTSTRAP_REQUIRED ? 'rejected' : 'unchecked';
}

export function wrongPeerText({ clusterId, nodeId }: NodeIdentity): string {
  return `the peer is not node ${nodeId} of cluster ${clusterId}; check DNS, the advertised address and the cluster ID`;
}
