import { readFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import {
  createRemoteJWKSet,
  customFetch,
  type JSONWebKeySet,
  type JWKSCacheInput,
  type JWTVerifyGetKey,
  jwksCache,
} from 'jose';
import { Backoff } from '../base/backoff.ts';
import { type PeerFailures, reasonOf } from '../base/failure-log.ts';
import type { Logger } from '../base/logger.ts';
import type { OauthSettings } from '../security/sasl/oauth-settings.ts';
import { authorizationOf, providerTimeoutMs, requestFromProvider } from './provider-request.ts';
import { verificationKeysOf } from './verification-keys.ts';

/** How long token validation waits for new keys while the old ones can be used. */
const refreshWaitMs = 1000;
/** The shortest pause between the attempts to fetch the first keys, and between fetches for an unknown key. */
const minPauseMs = 1000;

export interface ProviderKeysOptions {
  readonly failures?: PeerFailures;
  /** The key sets that other threads have fetched, as JSON by URL. A shard that starts during an outage uses them. */
  readonly known?: ReadonlyMap<string, string>;
  readonly fetched?: (url: string, keys: string) => void;
}

export interface ProviderKeys {
  readonly keyFor: JWTVerifyGetKey;
  /** Fetches the keys ahead of the first token, and retries until it has some. */
  prefetch(): void;
}

/**
 * A provider's signing keys. They are refreshed when they are old, or when a token names an unknown key. If a refresh
 * fails, the old keys stay in use: a provider outage must not lock out clients with valid tokens. Only
 * `keysExpiryMs` ends that.
 */
export function providerKeys(settings: OauthSettings, logger: Logger, options: ProviderKeysOptions): ProviderKeys {
  const {
    keysUrl: url,
    keysExpiryMs = Number.POSITIVE_INFINITY,
    refreshMs,
    retryBackoffMs,
    retryBackoffMaxMs,
  } = settings;
  const known = options.known?.get(url);
  const cache: JWKSCacheInput = known === undefined ? {} : { jwks: JSON.parse(known) as JSONWebKeySet, uat: 0 };
  const keys = createRemoteJWKSet(new URL(url), {
    cacheMaxAge: Number.POSITIVE_INFINITY,
    cooldownDuration: Math.max(retryBackoffMs, minPauseMs),
    timeoutDuration: providerTimeoutMs,
    [customFetch]: async () => new Response(await fetchKeys(settings, options)),
    [jwksCache]: cache,
  });
  const backoff = new Backoff(retryBackoffMs, retryBackoffMaxMs);
  let notBeforeMs = 0;
  let renewal: Promise<void> | undefined;
  let isFailing = false;

  const renew = async (): Promise<void> => {
    try {
      await keys.reload();
      backoff.reset();
      isFailing = false;
    } catch (error) {
      notBeforeMs = Date.now() + backoff.nextMs();
      const outcome =
        cache.uat === undefined
          ? 'cannot be loaded; no token is accepted until they are'
          : 'could not be refreshed; the old ones stay in use';
      if (!isFailing) logger.warn({ url, reason: reasonOf(error) }, `the OAuth signing keys (JWKS) ${outcome}`);
      isFailing = true;
    }
    renewal = undefined;
  };
  const prefetch = (): void => {
    renewal ??= renew();
    void renewal.then(() => {
      if (cache.uat === undefined) setTimeout(prefetch, Math.max(minPauseMs, notBeforeMs - Date.now())).unref();
    });
  };
  const haveExpired = (): boolean => Date.now() >= cache.uat! + keysExpiryMs;
  const keyFor: JWTVerifyGetKey = async (header, token) => {
    if (cache.uat === undefined) return keys(header, token);
    if (Date.now() >= Math.max(cache.uat + refreshMs, notBeforeMs)) renewal ??= renew();
    if (renewal !== undefined) await Promise.race([renewal, pause(refreshWaitMs, undefined, { ref: false })]);
    if (haveExpired()) await renewal;
    if (haveExpired()) throw new Error('they could not be refreshed within oauth.jwks.expiry.seconds');
    return keys(header, token);
  };
  return { keyFor, prefetch };
}

async function fetchKeys(settings: OauthSettings, options: ProviderKeysOptions): Promise<string> {
  const { keysUrl: url } = settings;
  const log = options.failures?.ofProvider(url);
  try {
    // TextDecoder drops a byte order mark, which JSON.parse refuses.
    const text = url.startsWith('file:')
      ? new TextDecoder().decode(await readFile(new URL(url)))
      : await requestKeys(settings);
    const keys = JSON.stringify(verificationKeysOf(JSON.parse(text), settings.ignoresKeyUse));
    log?.succeeded();
    // Other listeners with the same URL must not get keys that are meant for encryption.
    if (settings.ignoresKeyUse !== true) options.fetched?.(url, keys);
    return keys;
  } catch (error) {
    log?.failed(reasonOf(error));
    throw error;
  }
}

async function requestKeys({ keysUrl, ssl, skipsHostName, credentials }: OauthSettings): Promise<string> {
  const accept = 'application/json, application/jwk-set+json';
  return requestFromProvider(keysUrl, {
    ssl,
    skipsHostName,
    headers: { accept, ...(await authorizationOf(credentials)) },
  });
}
