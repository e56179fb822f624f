import { errors, type JWTPayload, type JWTVerifyOptions, jwtVerify } from 'jose';
import type { Logger } from '../base/logger.ts';
import type { CheckedToken, TokenChecker } from '../security/sasl/oauth-server.ts';
import type { OauthSettings } from '../security/sasl/oauth-settings.ts';
import { strimziUser } from '../security/sasl/strimzi-oauth.ts';
import { type ProviderKeysOptions, providerKeys } from './provider-keys.ts';

/** Asymmetric algorithms only. With a symmetric one, anyone who knows the public key could sign tokens. */
const algorithms = [
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
  ...['ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519'],
];

/** Validates OAUTHBEARER tokens against the provider's keys. */
export function tokenChecker(settings: OauthSettings, logger: Logger, ofKeys: ProviderKeysOptions = {}): TokenChecker {
  const { keyFor: keys, prefetch } = providerKeys(settings, logger, ofKeys);
  let loggedReason: string | undefined;
  const options: JWTVerifyOptions = {
    algorithms,
    clockTolerance: settings.clockSkewSeconds,
    requiredClaims: settings.strimzi === undefined ? ['exp', 'iat', settings.nameClaim] : ['exp'],
    ...(settings.issuer === null ? {} : { issuer: settings.issuer }),
    ...(settings.audiences === null ? {} : { audience: [...settings.audiences] }),
  };
  return {
    prepare: prefetch,
    async check(token) {
      try {
        const { payload } = await jwtVerify(token, keys, options).catch(async (error: unknown) => {
          if (error instanceof errors.JWKSMultipleMatchingKeys) return verifyWithAny(token, error, options);
          throw error;
        });
        loggedReason = undefined;
        return checkClaims(payload, settings);
      } catch (error) {
        if (error instanceof errors.JOSEError && !isJwksError(error)) return error.message;
        const reason = (error as Error).message;
        if (reason !== loggedReason)
          logger.warn({ url: settings.keysUrl, reason }, 'the OAuth signing keys (JWKS) cannot be loaded');
        loggedReason = reason;
        return 'the keys of the provider cannot be read';
      }
    },
  };
}

/** A token without a key ID is valid if any matching key of the provider signed it. */
async function verifyWithAny(
  token: string,
  keys: errors.JWKSMultipleMatchingKeys,
  options: JWTVerifyOptions,
): Promise<{ payload: JWTPayload }> {
  for await (const key of keys) {
    try {
      return await jwtVerify(token, key, options);
    } catch (error) {
      if (!(error instanceof errors.JWSSignatureVerificationFailed)) throw error;
    }
  }
  throw new errors.JWSSignatureVerificationFailed();
}

/** Whether the error concerns the JWKS response rather than the token. */
function isJwksError({ code }: errors.JOSEError): boolean {
  return code === errors.JOSEError.code || code === errors.JWKSTimeout.code || code === errors.JWKSInvalid.code;
}

function checkClaims(payload: JWTPayload, { nameClaim, strimzi }: OauthSettings): CheckedToken | string {
  if (strimzi !== undefined) {
    const user = strimziUser(payload, strimzi);
    return typeof user === 'string' ? user : { ...user, expiresAtMs: payload.exp! * 1000 };
  }
  const name = payload[nameClaim];
  if (typeof name !== 'string' || name.trim() === '') return `the claim ${nameClaim} is not a name`;
  return { name: name.trim(), expiresAtMs: payload.exp! * 1000 };
}
