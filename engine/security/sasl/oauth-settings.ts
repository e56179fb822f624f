import { strimziOverPlain, strimziValidator } from '../../metadata/config/guard-classes.ts';
import type { ConfigValues } from '../../metadata/config/values.ts';
import { JaasError, parseJaas } from './jaas.ts';
import type { StrimziRules } from './strimzi-claims.ts';
import { strimziSettings } from './strimzi-oauth.ts';
import {
  grantOf,
  providerTrust,
  type SecretSource,
  type StrimziOptions,
  strimziOptions,
  strimziOverridesKey,
  urlOptions,
} from './strimzi-options.ts';

/** The configuration of a node or a client. */
export type OauthValues = Pick<ConfigValues, 'textOrNull' | 'list'>;

/** How a node authenticates to the provider when it validates tokens. */
export type ProviderCredentials = { readonly id: string; readonly secret: string } | { readonly bearer: SecretSource };

interface ProviderSettings {
  /** The `ssl.` options of the login module, for connections to the provider. */
  readonly ssl?: Readonly<Record<string, string>>;
  readonly skipsHostName?: boolean;
  readonly credentials?: ProviderCredentials;
  /** Null accepts any issuer or audience. */
  readonly issuer: string | null;
  readonly audiences: readonly string[] | null;
  /** For OAuth over PLAIN: where and how the node gets tokens for its clients. */
  readonly clientGrant?: { readonly url: string; readonly form: Readonly<Record<string, string>> };
}

/** A listener that asks the provider about each token. */
export interface IntrospectionSettings extends ProviderSettings {
  readonly introspectionUrl: string;
  readonly userInfoUrl: string | null;
  readonly strimzi: StrimziRules;
}

export type ValidatorSettings = OauthSettings | IntrospectionSettings;

/** A listener that verifies the signatures of tokens. */
export interface OauthSettings extends ProviderSettings {
  /** The provider's JWKS endpoint: an http, https or file URL. */
  readonly keysUrl: string;
  /** How long keys stay valid while they cannot be refreshed. Absent: for ever. */
  readonly keysExpiryMs?: number;
  readonly ignoresKeyUse?: boolean;
  readonly nameClaim: string;
  /** With Strimzi's handler, these rules replace `nameClaim` and `clockSkewSeconds`. */
  readonly strimzi?: StrimziRules;
  readonly clockSkewSeconds: number;
  readonly refreshMs: number;
  /** The initial and maximum exponential backoff after a failed JWKS fetch. */
  readonly retryBackoffMs: number;
  readonly retryBackoffMaxMs: number;
}

const allowedUrlsKey = 'org.apache.kafka.sasl.oauthbearer.allowed.urls';

/** Returns an error message for the log if the configuration is invalid. */
export function oauthSettings(values: ConfigValues): ValidatorSettings | string {
  const backoffs = {
    retryBackoffMs: values.number('sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'),
    retryBackoffMaxMs: values.number('sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'),
  };
  if (hasStrimziHandler(values)) {
    const options = strimziOptionsOf(values);
    const own = strimziSettings(options, backoffs);
    if (typeof own === 'string') return own;
    const url = isOauthOverPlain(values) ? options.get('token.endpoint.uri') : undefined;
    const used = urlOptions.filter((name) => options.has(name) && (name !== 'token.endpoint.uri' || url !== undefined));
    const error = used
      .map((name) => urlError(`oauth.${name}`, options.get(name)!, values))
      .find((each) => each !== null);
    return error ?? { ...own, ...(url !== undefined && { clientGrant: { url, form: grantOf(options) } }) };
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

export function isOauthOverPlain(values: OauthValues): boolean {
  return values.textOrNull('sasl.server.callback.handler.class') === strimziOverPlain;
}

function hasStrimziHandler(values: OauthValues): boolean {
  return values.textOrNull('sasl.server.callback.handler.class') === strimziValidator || isOauthOverPlain(values);
}

function strimziOptionsOf(values: OauthValues): StrimziOptions {
  return strimziOptions(loginOptions(values.textOrNull('sasl.jaas.config')), values.textOrNull(strimziOverridesKey));
}

/** The `ssl.` options with which Strimzi's handler would reach its provider; null unless it does so over HTTPS. */
export function strimziSslOptions(values: OauthValues): Record<string, string> | null {
  if (!hasStrimziHandler(values)) return null;
  const options = strimziOptionsOf(values);
  return urlOptions.some((name) => options.get(name)?.startsWith('https:')) ? providerTrust(options).ssl : null;
}

/** Strimzi has no list of allowed URLs, so those in the node's own files count as allowed. Dynamic ones do not. */
export function allowStrimziUrls(properties: Map<string, string>): void {
  const urls = [...properties]
    .filter(([key]) => key.endsWith('sasl.jaas.config'))
    .map(([, jaas]) => strimziOptions(loginOptions(jaas), properties.get(strimziOverridesKey) ?? null))
    .flatMap((options) => urlOptions.flatMap((name) => options.get(name) ?? []));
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
