import { strimziValidator } from '../../metadata/config/guard-classes.ts';
import type { ConfigValues } from '../../metadata/config/values.ts';
import { JaasError, parseJaas } from './jaas.ts';
import { type StrimziClaims, strimziKeysOption, strimziSettings } from './strimzi-oauth.ts';

/** The configuration of a node or a client. */
export type OauthValues = Pick<ConfigValues, 'textOrNull' | 'list'>;

/** How the tokens of one listener are checked. */
export interface OauthSettings {
  /** The provider's JWKS endpoint: an http, https or file URL. */
  readonly keysUrl: string;
  /** The `ssl.` options of the login module, for connections to the provider. */
  readonly ssl?: Readonly<Record<string, string>>;
  /** Null accepts any issuer or audience. */
  readonly issuer: string | null;
  readonly audiences: readonly string[] | null;
  readonly nameClaim: string;
  /** With Strimzi's handler, these rules replace `nameClaim`. */
  readonly strimzi?: StrimziClaims;
  readonly clockSkewSeconds: number;
  readonly refreshMs: number;
  /** The initial and maximum exponential backoff after a failed JWKS fetch. */
  readonly retryBackoffMs: number;
  readonly retryBackoffMaxMs: number;
}

const allowedUrlsKey = 'org.apache.kafka.sasl.oauthbearer.allowed.urls';

/** Returns an error message for the log if the configuration is invalid. */
export function oauthSettings(values: ConfigValues): OauthSettings | string {
  const backoffs = {
    retryBackoffMs: values.number('sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'),
    retryBackoffMaxMs: values.number('sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'),
  };
  if (values.textOrNull('sasl.server.callback.handler.class') === strimziValidator) {
    const own = strimziSettings(loginOptions(values.textOrNull('sasl.jaas.config')));
    return typeof own === 'string'
      ? own
      : (urlError(strimziKeysOption, own.keysUrl, values) ?? { ...own, ...backoffs });
  }
  const keysUrl = values.textOrNull('sasl.oauthbearer.jwks.endpoint.url');
  const issuer = values.textOrNull('sasl.oauthbearer.expected.issuer');
  const audiences = values.list('sasl.oauthbearer.expected.audience');
  if (keysUrl === null) {
    return 'OAUTHBEARER needs sasl.oauthbearer.jwks.endpoint.url: without the keys of the provider no signature can be checked';
  }
  const error = urlError('sasl.oauthbearer.jwks.endpoint.url', keysUrl, values);
  if (error !== null) return error;
  if (issuer === null && !values.boolean('sasl.oauthbearer.allow.unverified.issuer')) {
    return 'OAUTHBEARER needs sasl.oauthbearer.expected.issuer, or sasl.oauthbearer.allow.unverified.issuer=true to accept tokens from any issuer';
  }
  if (audiences.length === 0 && !values.boolean('sasl.oauthbearer.allow.unverified.audience')) {
    return 'OAUTHBEARER needs sasl.oauthbearer.expected.audience, or sasl.oauthbearer.allow.unverified.audience=true to accept tokens for any audience';
  }
  return {
    keysUrl,
    ssl: providerSslOptions(values),
    issuer,
    audiences: audiences.length === 0 ? null : audiences,
    nameClaim: values.text('sasl.oauthbearer.sub.claim.name'),
    clockSkewSeconds: values.number('sasl.oauthbearer.clock.skew.seconds'),
    refreshMs: values.number('sasl.oauthbearer.jwks.endpoint.refresh.ms'),
    ...backoffs,
  };
}

/** Strimzi has no list of allowed URLs, so those in the node's own files count as allowed. Dynamic ones do not. */
export function allowStrimziUrls(properties: Map<string, string>): void {
  const urls = [...properties]
    .filter(([key]) => key.endsWith('sasl.jaas.config'))
    .flatMap(([, jaas]) => loginOptions(jaas).get(strimziKeysOption) ?? []);
  if (urls.length > 0)
    properties.set(
      allowedUrlsKey,
      [...new Set([...(properties.get(allowedUrlsKey)?.match(/[^,\s]+/g) ?? []), ...urls])].join(','),
    );
}

export function providerSslOptions(values: OauthValues): Record<string, string> {
  return sslOptionsOf(loginOptions(values.textOrNull('sasl.jaas.config')));
}

/** A listener validates tokens without a login module, so one that cannot be read only has no options. */
function loginOptions(jaas: string | null): ReadonlyMap<string, string> {
  try {
    const modules = jaas === null ? [] : parseJaas(jaas);
    return (modules.find(({ name }) => name.includes('OAuthBearer')) ?? modules[0])?.options ?? new Map();
  } catch (error) {
    if (!(error instanceof JaasError)) throw error;
    return new Map();
  }
}

export function sslOptionsOf(options: ReadonlyMap<string, string>): Record<string, string> {
  return Object.fromEntries([...options].filter(([key]) => key.startsWith('ssl.')));
}

/** Only explicitly allowed URLs are read, because several people may be able to alter the configuration. */
export function urlError(key: string, url: string, values: OauthValues): string | null {
  if (!/^(https?:\/|file:)\/./.test(url)) return `${key} is not an http, https or file URL`;
  return values.list(allowedUrlsKey).includes(url) ? null : `${key} is a URL that is not in ${allowedUrlsKey}`;
}
