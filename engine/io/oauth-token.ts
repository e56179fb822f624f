import { readFile } from 'node:fs/promises';
import { type PeerFailures, reasonOf } from '../base/failure-log.ts';
import { strimziLogin } from '../metadata/config/guard-classes.ts';
import { type OauthValues, type ProviderCredentials, sslOptionsOf, urlError } from '../security/sasl/oauth-settings.ts';
import {
  grantOf,
  providerTrust,
  type StrimziOptions,
  secretOf,
  strimziOptions,
  strimziOverridesKey,
  unenforcedOptions,
} from '../security/sasl/strimzi-options.ts';
import { authorizationOf, requestForClient, requestFromProvider, secretText } from './provider-request.ts';

const urlKey = 'sasl.oauthbearer.token.endpoint.url';

/** The parameters of a token request. */
interface TokenRequest {
  readonly url: string;
  readonly credentials: ProviderCredentials | undefined;
  readonly form: Readonly<Record<string, string>>;
  readonly ssl: Readonly<Record<string, string>> | undefined;
  readonly skipsHostName?: boolean | undefined;
}

interface IssuedToken {
  readonly token: string;
  /** Undefined if the provider reports no lifetime. */
  readonly lifeMs: number | undefined;
}

interface CachedToken {
  readonly token: string;
  readonly renewAtMs: number;
  readonly endsAtMs: number;
}

/** Unexpired tokens, by request. Nodes must be able to open connections while the provider is unreachable. */
const kept = new Map<string, CachedToken>();
const maxKept = 100;
/** The fraction of a token's lifetime after which it is refreshed. */
const renewalShare = 0.8;
const requested = new Map<string, Promise<string>>();

/**
 * Gets an OAUTHBEARER token from a file, or with the client credentials grant (RFC 6749, section 4.4). `options` are
 * the login module's. Errors never include the credentials.
 *
 * @param wasRefused the last authentication failed. The cached token's key may be revoked, so a new token is requested.
 */
export async function fetchToken(
  values: OauthValues,
  options: ReadonlyMap<string, string>,
  wasRefused = false,
  failures?: PeerFailures,
): Promise<string> {
  const isOfStrimzi =
    values.textOrNull(urlKey) === null && values.textOrNull('sasl.login.callback.handler.class') === strimziLogin;
  const request = isOfStrimzi
    ? await strimziRequest(values, strimziOptions(options, values.textOrNull(strimziOverridesKey)))
    : await kafkaRequest(values, options);
  if (typeof request === 'string') return request;
  const key = JSON.stringify(request);
  const known = kept.get(key);
  const nowMs = performance.now();
  if (known !== undefined && nowMs < known.renewAtMs && !wasRefused) return known.token;
  const renewed = renew(key, request);
  const log = failures?.ofProvider(request.url);
  renewed.then(
    () => log?.succeeded(),
    (failure: unknown) => log?.failed(reasonOf(failure)),
  );
  if (known === undefined || nowMs >= known.endsAtMs) return renewed;
  // Each authentication retries the refresh. The error is thrown only once the old token has expired.
  return known.token;
}

/** Returns the token itself if it is in a file. */
async function kafkaRequest(values: OauthValues, options: ReadonlyMap<string, string>): Promise<TokenRequest | string> {
  const url = values.textOrNull(urlKey);
  if (url === null) throw new Error(`OAUTHBEARER needs ${urlKey}`);
  const error = urlError(urlKey, url, values);
  if (error !== null) throw new Error(error);
  if (url.startsWith('file:')) return (await readFile(new URL(url), 'utf8')).trim();
  const id = values.textOrNull('sasl.oauthbearer.client.credentials.client.id') ?? options.get('clientId');
  const secret = values.textOrNull('sasl.oauthbearer.client.credentials.client.secret') ?? options.get('clientSecret');
  if (id === undefined || secret === undefined) throw new Error('OAUTHBEARER needs a client id and a client secret');
  const scope = values.textOrNull('sasl.oauthbearer.scope') ?? options.get('scope');
  const form = { grant_type: 'client_credentials', ...(scope !== undefined && { scope }) };
  return { url, credentials: { id, secret }, form, ssl: sslOptionsOf(options) };
}

/** Chooses the grant as Strimzi's login handler does. Returns the token itself if the options have one. */
async function strimziRequest(values: OauthValues, options: StrimziOptions): Promise<TokenRequest | string> {
  const read = async (name: string): Promise<string | undefined> => {
    const source = secretOf(options, name);
    return source && secretText(source);
  };
  const unenforced = unenforcedOptions(options);
  if (unenforced !== null) throw new Error(unenforced);
  const token = await read('access.token');
  if (token !== undefined) return token;
  const [url, id, secret] = ['token.endpoint.uri', 'client.id', 'client.secret'].map((name) => options.get(name));
  if (url === undefined || id === undefined)
    throw new Error("Strimzi's login handler needs oauth.token.endpoint.uri and oauth.client.id");
  const error = urlError('oauth.token.endpoint.uri', url, values);
  if (error !== null) throw new Error(error);
  const common = { url, ...providerTrust(options), credentials: secret === undefined ? undefined : { id, secret } };
  const grant = { ...grantOf(options), ...(secret === undefined && { client_id: id }) };
  const [refreshToken, username] = [await read('refresh.token'), options.get('password.grant.username')];
  if (refreshToken !== undefined)
    return { ...common, form: { ...grant, grant_type: 'refresh_token', refresh_token: refreshToken } };
  if (username !== undefined) {
    const password = options.get('password.grant.password') ?? '';
    return { ...common, form: { ...grant, grant_type: 'password', username, password } };
  }
  if (secret !== undefined) return { ...common, form: grant };
  const assertion = await read('client.assertion');
  if (assertion === undefined) throw new Error("Strimzi's login handler needs oauth.client.secret or another grant");
  const type = options.get('client.assertion.type') ?? 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer';
  return { ...common, form: { ...grant, client_assertion: assertion, client_assertion_type: type } };
}

/** Gets a token with the credentials that a client has sent. It is not cached, so the provider judges each attempt. */
export async function tokenForClient(request: TokenRequest): Promise<string> {
  return (await requestToken(request, requestForClient)).token;
}

/** A `fetchToken` that logs and counts its failures, also those that a cached token hides from its caller. */
export function tokenFetcher(failures: PeerFailures): typeof fetchToken {
  return (values, options, wasRefused) => fetchToken(values, options, wasRefused, failures);
}

/** Concurrent callers share a request. */
function renew(key: string, request: TokenRequest): Promise<string> {
  const underWay = requested.get(key);
  if (underWay !== undefined) return underWay;
  const made = requestToken(request)
    .then(({ token, lifeMs }) => {
      if (kept.size >= maxKept) kept.clear();
      const nowMs = performance.now();
      if (lifeMs === undefined) kept.delete(key);
      else kept.set(key, { token, renewAtMs: nowMs + lifeMs * renewalShare, endsAtMs: nowMs + lifeMs });
      return token;
    })
    .finally(() => requested.delete(key));
  requested.set(key, made);
  return made;
}

async function requestToken(
  { url, credentials, form, ...trust }: TokenRequest,
  send = requestFromProvider,
): Promise<IssuedToken> {
  const headers = { ...(await authorizationOf(credentials)), accept: 'application/json' };
  return tokenIn(await send(url, { ...trust, headers, form: new URLSearchParams(form) }), url);
}

function tokenIn(response: string, url: string): IssuedToken {
  try {
    const { access_token: token, expires_in: seconds } = JSON.parse(response) as Record<string, unknown>;
    if (typeof token === 'string') return { token, lifeMs: Number(seconds) > 0 ? Number(seconds) * 1000 : undefined };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new Error(`the response of ${url} has no access_token`);
}
