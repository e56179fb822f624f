import type { WrittenView } from '../metadata/image/image-view.ts';
import { retainedKey } from '../metadata/image/retained-key.ts';
import { errorCode } from '../protocol/errors.ts';
import { metadataVersionFeature } from '../protocol/features.ts';
import type { DelegationTokenRecord } from '../protocol/generated/delegation-token-record.js';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { recordKey } from '../protocol/record-keys.ts';
import { anonymous, principalText } from '../security/principal.ts';
import type { TokenIndex } from '../security/sasl/tokens.ts';
import type { DecisionContext } from './decision.ts';

/** The cluster's delegation token settings. */
export interface TokenSettings {
  readonly index: TokenIndex;
  /** delegation.token.max.lifetime.ms */
  readonly maxLifetimeMs: number;
  /** delegation.token.expiry.time.ms */
  readonly expiryMs: number;
  /** delegation.token.expiry.check.interval.ms */
  readonly checkIntervalMs: number;
}

/** metadata.version 3.6-IV2 is the first with delegation tokens. */
const tokensSince = 14;

/** The error code if the cluster or the client cannot have tokens, otherwise null. */
export function tokenError({ tokens, image, requester, isForwarded }: DecisionContext): number | null {
  // Brokers reject unauthenticated clients before forwarding, so only direct requests need this check.
  const isNobody = isForwarded === false && principalText(requester) === principalText(anonymous);
  if (requester.fromToken || isNobody) return errorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
  if (tokens === undefined) return errorCode.DELEGATION_TOKEN_AUTH_DISABLED;
  return image.featureLevel(metadataVersionFeature) < tokensSince ? errorCode.UNSUPPORTED_VERSION : null;
}

interface HeldToken {
  readonly token: DelegationTokenRecord;
  readonly tokens: TokenSettings;
}

/** The token with this HMAC, or an error code if it is not valid or the client may not change it. */
export function heldToken(context: DecisionContext, hmac: Uint8Array, mayChangeAny = false): HeldToken | number {
  const { image, tokens, requester, wallMs } = context;
  const code = tokenError(context);
  if (code !== null || tokens === undefined) return code ?? errorCode.DELEGATION_TOKEN_AUTH_DISABLED;
  const ids = new Set(Array.from(allTokens(image), ({ tokenId }) => tokenId));
  const id = tokens.index.find(hmac, ids);
  const token =
    id === undefined ? undefined : (image.retained(retainedKey.token(id))?.message as DelegationTokenRecord);
  if (token === undefined) return errorCode.DELEGATION_TOKEN_NOT_FOUND;
  if (isExpired(token, wallMs)) return errorCode.DELEGATION_TOKEN_EXPIRED;
  const name = principalText(requester);
  const isAllowed = mayChangeAny || token.owner === name || token.renewers.includes(name);
  return isAllowed ? { token, tokens } : errorCode.DELEGATION_TOKEN_OWNER_MISMATCH;
}

export function tokenWithExpiry(token: DelegationTokenRecord, expiryMs: number): MetadataRecord {
  const message = { ...token, expirationTimestamp: BigInt(expiryMs) };
  return { apiKey: recordKey.delegationToken, version: 0, message };
}

/** Records that remove the tokens that have expired. */
export function expiredTokens(image: WrittenView, wallMs: number): MetadataRecord[] {
  return Array.from(allTokens(image))
    .filter((token) => isExpired(token, wallMs))
    .map(({ tokenId }) => ({ apiKey: recordKey.removeDelegationToken, version: 0, message: { tokenId } }));
}

function isExpired({ maxTimestamp, expirationTimestamp }: DelegationTokenRecord, wallMs: number): boolean {
  return maxTimestamp < wallMs || expirationTimestamp < wallMs;
}

function* allTokens(image: WrittenView): Iterable<DelegationTokenRecord> {
  for (const [, { apiKey, message }] of image.allRetained()) {
    if (apiKey === recordKey.delegationToken) yield message as DelegationTokenRecord;
  }
}
