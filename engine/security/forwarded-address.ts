/**
 * The gateway forwards each caller's address to brokers in a tagged field of ApiVersions, so that host-based ACLs apply
 * to the caller. The field is signed with the incarnation ID of the gateway's broker. That ID is random, changes at
 * each start, and is stored only in the metadata log, which requires ClusterAction to read.
 */
import type { Digests } from '../base/digests.ts';
import { addressBytes, normalizeAddress } from '../base/host-address.ts';
import { decodeUtf8 } from '../protocol/utf8.ts';
import { utf8 } from '../protocol/utf8-bytes.ts';

/** The field has an HMAC-SHA-256, and then the text that it signs: the node id, a space and the address. */
const signatureBytes = 32;
const maxFieldBytes = 128;

export interface ForwardingBroker {
  readonly id: number;
  readonly incarnationId?: string;
}

export function signForwardedAddress(
  digests: Digests,
  broker: Required<ForwardingBroker>,
  address: string,
): Uint8Array {
  const claim = utf8(`${broker.id} ${address}`);
  return Uint8Array.of(...digests.hmac('sha256', utf8(broker.incarnationId), claim), ...claim);
}

/** Returns the address, or null if none of the brokers has signed it. */
export function verifyForwardedAddress(
  digests: Digests,
  brokers: readonly ForwardingBroker[],
  data: Uint8Array,
): string | null {
  if (data.length <= signatureBytes || data.length > maxFieldBytes) return null;
  const claim = data.slice(signatureBytes);
  const [nodeId, address = ''] = decodeUtf8(claim, 0, claim.length).split(' ');
  const key = brokers.find(({ id }) => String(id) === nodeId)?.incarnationId;
  if (key === undefined || addressBytes(address) === null) return null;
  const isSigned = digests.equal(digests.hmac('sha256', utf8(key), claim), data.slice(0, signatureBytes));
  return isSigned ? normalizeAddress(address) : null;
}
