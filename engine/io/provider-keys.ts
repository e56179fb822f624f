import { readFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { createRemoteJWKSet, customFetch, type JWKSCacheInput, type JWTVerifyGetKey, jwksCache } from 'jose';
import { Backoff } from '../base/backoff.ts';
import type { Logger } from '../base/logger.ts';
import type { OauthSettings } from '../security/sasl/oauth-settings.ts';
import { requestFromProvider } from './provider-request.ts';

const fetchMs = 10_000;
/** How long token validation waits for new keys while the old ones can be used. */
const refreshWaitMs = 1000;

/**
 * A provider's signing keys. They are fetched for the first token, and refreshed periodically or when a token names an
 * unknown key. If a refresh fails, the old keys stay in use: a provider outage must not lock out clients with valid
 * tokens.
 */
export function providerKeys(settings: OauthSettings, logger: Logger): JWTVerifyGetKey {
  const { keysUrl: url, refreshMs, retryBackoffMs, retryBackoffMaxMs } = settings;
  const fetched: JWKSCacheInput = {};
  const keys = createRemoteJWKSet(new URL(url), {
    cacheMaxAge: Number.POSITIVE_INFINITY,
    cooldownDuration: Math.max(retryBackoffMs, 1000),
    timeoutDuration: fetchMs,
    [customFetch]: fetchKeys,
    [jwksCache]: fetched,
  });
  const backoff = new Backoff(retryBackoffMs, retryBackoffMaxMs);
  let notBeforeMs = 0;
  let renewal: Promise<void> | undefined;

  const renew = async (): Promise<void> => {
    try {
      await keys.reload();
      backoff.reset();
    } catch (error) {
      notBeforeMs = Date.now() + backoff.nextMs();
      const reason = (error as Error).message;
      logger.warn({ url, reason }, 'the OAuth signing keys (JWKS) could not be refreshed; the old ones stay in use');
    }
    renewal = undefined;
  };
  return async (header, token) => {
    const isDue = fetched.uat !== undefined && Date.now() >= Math.max(fetched.uat + refreshMs, notBeforeMs);
    if (isDue) renewal ??= renew();
    if (renewal !== undefined) await Promise.race([renewal, pause(refreshWaitMs, undefined, { ref: false })]);
    return keys(header, token);
  };
}

async function fetchKeys(url: string, options: RequestInit): Promise<Response> {
  if (url.startsWith('file:')) return new Response(await readFile(new URL(url)));
  const { status, text } = await requestFromProvider(url, options);
  return new Response(text, { status });
}
