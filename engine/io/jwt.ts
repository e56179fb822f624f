import { compactVerify, errors, type JWTPayload, type JWTVerifyGetKey, type JWTVerifyOptions, jwtVerify } from 'jose';
import { reasonOf } from '../base/failure-log.ts';
import type { Logger } from '../base/logger.ts';
import type { CheckedToken, TokenChecker } from '../security/sasl/oauth-server.ts';
import type { OauthSettings, ValidatorSettings } from '../security/sasl/oauth-settings.ts';
import { type StrimziRules, strimziClaimChecker, strimziUser } from '../security/sasl/strimzi-claims.ts';
import { introspectionChecker, jsonObjectOf } from './introspection.ts';
import { tokenForClient } from './oauth-token.ts';
import { type ProviderKeysOptions, providerKeys } from './provider-keys.ts';

/** Asymmetric algorithms only. With a symmetric one, anyone who knows the public key could sign tokens. */
const algorithms = [
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
  ...['ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519'],
];

/** Verifies a token with one key, or with the key that a function finds. Throws if the signature is wrong. */
type Verifier = (token: string, key: JWTVerifyGetKey) => Promise<CheckedToken | string>;

/** Validates the tokens of one listener and mechanism. */
export function tokenChecker(
  settings: ValidatorSettings,
  logger: Logger,
  ofKeys: ProviderKeysOptions = {},
): TokenChecker {
  const checker =
    'keysUrl' in settings
      ? signatureChecker(settings, logger, ofKeys)
      : introspectionChecker(settings, ofKeys.failures);
  const { clientGrant, ssl, skipsHostName } = settings;
  if (clientGrant === undefined) return checker;
  const checkClient = (id: string, secret: string): Promise<CheckedToken | string> =>
    tokenForClient({ ...clientGrant, ssl, skipsHostName, credentials: { id, secret } }).then(
      (token) => checker.check(token),
      (error) => `the provider has issued no token for the client: ${reasonOf(error)}`,
    );
  return { ...checker, checkClient };
}

function signatureChecker(settings: OauthSettings, logger: Logger, ofKeys: ProviderKeysOptions): TokenChecker {
  const { keyFor: keys, prefetch } = providerKeys(settings, logger, ofKeys);
  const verify = settings.strimzi === undefined ? kafkaVerifier(settings) : strimziVerifier(settings, settings.strimzi);
  let loggedReason: string | undefined;
  return {
    prepare: prefetch,
    async check(token) {
      try {
        const checked = await verify(token, keys).catch(async (error: unknown) => {
          if (error instanceof errors.JWKSMultipleMatchingKeys) return verifyWithAny(token, error, verify);
          throw error;
        });
        loggedReason = undefined;
        return checked;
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
  verify: Verifier,
): Promise<CheckedToken | string> {
  for await (const key of keys) {
    try {
      return await verify(token, () => key);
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

function kafkaVerifier({ clockSkewSeconds, nameClaim, issuer, audiences }: OauthSettings): Verifier {
  const options: JWTVerifyOptions = {
    algorithms,
    clockTolerance: clockSkewSeconds,
    requiredClaims: ['exp', 'iat', nameClaim],
    ...(issuer === null ? {} : { issuer }),
    ...(audiences === null ? {} : { audience: [...audiences] }),
  };
  return async (token, key) => userOf((await jwtVerify(token, key, options)).payload, nameClaim);
}

/** Strimzi reads claims more leniently than jose, which therefore verifies only the signature. */
function strimziVerifier(settings: OauthSettings, strimzi: StrimziRules): Verifier {
  const checkClaims = strimziClaimChecker({ ...settings, strimzi });
  return async (token, key) => {
    const { payload } = await compactVerify(token, key, { algorithms });
    const claims = jsonObjectOf(new TextDecoder().decode(payload));
    if (claims === null) return 'the claims of the token are not a JSON object';
    const expiresAtMs = checkClaims(claims, Date.now());
    if (typeof expiresAtMs === 'string') return expiresAtMs;
    const user = strimziUser([claims], strimzi);
    return typeof user === 'string' ? user : { ...user, expiresAtMs };
  };
}

function userOf(payload: JWTPayload, nameClaim: string): CheckedToken | string {
  const name = payload[nameClaim];
  if (typeof name !== 'string' || name.trim() === '') return `the claim ${nameClaim} is not a name`;
  return { name: name.trim(), expiresAtMs: payload.exp! * 1000 };
}
