/** Validates tokens by asking their provider (RFC 7662), as Strimzi's OAuth handler can. */
import { type FailureLog, type PeerFailures, reasonOf } from '../base/failure-log.ts';
import type { CheckedToken, TokenChecker } from '../security/sasl/oauth-server.ts';
import type { IntrospectionSettings } from '../security/sasl/oauth-settings.ts';
import { type Claims, strimziClaimChecker, strimziUser } from '../security/sasl/strimzi-claims.ts';
import { authorizationOf, type ProviderRequest, requestForClient } from './provider-request.ts';

const accept = 'application/json';

export function introspectionChecker(settings: IntrospectionSettings, failures?: PeerFailures): TokenChecker {
  const { introspectionUrl, userInfoUrl, ssl, skipsHostName, strimzi } = settings;
  const checkClaims = strimziClaimChecker(settings);
  const get = (url: string, request: Pick<ProviderRequest, 'headers' | 'form'>): Promise<Claims> =>
    objectFrom(url, { ssl, skipsHostName, ...request }, failures?.ofProvider(url));
  const introspect = async (token: string): Promise<CheckedToken | string> => {
    const headers = { accept, ...(await authorizationOf(settings.credentials)) };
    const claims = await get(introspectionUrl, { headers, form: new URLSearchParams({ token }) });
    if (claims.active !== true) return 'the provider says that the token is not active';
    const expiresAtMs = checkClaims(claims, Date.now());
    if (typeof expiresAtMs === 'string') return expiresAtMs;
    let user = strimziUser([claims], strimzi);
    // Unless a claim is configured, Strimzi prefers the subject of the user info endpoint.
    if (userInfoUrl !== null && (typeof user === 'string' || strimzi.names.length === 0)) {
      const info = await get(userInfoUrl, { headers: { accept, authorization: `Bearer ${token}` } });
      user = strimziUser([info, claims], strimzi);
    }
    return typeof user === 'string' ? user : { ...user, expiresAtMs };
  };
  return {
    check: (token) => introspect(token).catch((error) => `the token cannot be introspected: ${reasonOf(error)}`),
  };
}

async function objectFrom(url: string, request: ProviderRequest, log: FailureLog | undefined): Promise<Claims> {
  try {
    const found = jsonObjectOf(await requestForClient(url, request));
    if (found === null) throw new Error(`the response of ${url} is not a JSON object`);
    log?.succeeded();
    return found;
  } catch (error) {
    log?.failed(reasonOf(error));
    throw error;
  }
}

/** Null if the text is anything else. The parser's own error would quote the text, which may hold secrets. */
export function jsonObjectOf(text: string): Claims | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && !Array.isArray(value) ? (value as Claims | null) : null;
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}
