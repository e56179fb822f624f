/** Translates the options with which Strimzi's OAuth handlers validate tokens. */
import type { IntrospectionSettings, OauthSettings } from './oauth-settings.ts';
import type { NameClaim, StrimziRules } from './strimzi-claims.ts';
import { flagOf, providerTrust, type StrimziOptions, secretOf, unenforcedOptions } from './strimzi-options.ts';

type Backoffs = Pick<OauthSettings, 'retryBackoffMs' | 'retryBackoffMaxMs'>;

/** Returns an error message if an option is missing or cannot be enforced. It quotes no value. */
export function strimziSettings(
  options: StrimziOptions,
  backoffs: Backoffs,
): OauthSettings | IntrospectionSettings | string {
  const error = unenforcedOptions(options) ?? missingOption(options);
  if (error !== null) return error;
  const [id, secret] = [options.get('client.id'), options.get('client.secret')];
  const bearer = secretOf(options, 'server.bearer.token');
  const common = {
    ...providerTrust(options),
    ...(bearer !== undefined && { credentials: { bearer } }),
    ...(bearer === undefined && id !== undefined && secret !== undefined && { credentials: { id, secret } }),
    issuer: options.get('valid.issuer.uri') ?? null,
    audiences: flagOf(options, 'check.audience', false) ? [id!] : null,
    strimzi: rulesOf(options),
  };
  const introspectionUrl = options.get('introspection.endpoint.uri');
  if (introspectionUrl !== undefined)
    return { ...common, introspectionUrl, userInfoUrl: options.get('userinfo.endpoint.uri') ?? null };
  const expirySeconds = options.get('jwks.expiry.seconds');
  return {
    ...common,
    ...backoffs,
    keysUrl: options.get('jwks.endpoint.uri')!,
    nameClaim: 'sub',
    clockSkewSeconds: 0,
    refreshMs: 1000 * refreshSeconds(options),
    ...(expirySeconds !== undefined && { keysExpiryMs: 1000 * Number(expirySeconds) }),
    ignoresKeyUse: flagOf(options, 'jwks.ignore.key.use', false),
  };
}

function refreshSeconds(options: StrimziOptions): number {
  return Number(options.get('jwks.refresh.seconds') ?? 300);
}

function missingOption(options: StrimziOptions): string | null {
  const needs = (what: string) => `Strimzi's OAuth handler needs ${what} in sasl.jaas.config`;
  const hasKeys = options.has('jwks.endpoint.uri');
  const isJwt = flagOf(options, 'access.token.is.jwt', true) && !flagOf(options, 'tokens.not.jwt', false);
  if (hasKeys === options.has('introspection.endpoint.uri'))
    return needs('either oauth.jwks.endpoint.uri or oauth.introspection.endpoint.uri');
  if (hasKeys && !isJwt) return needs('oauth.introspection.endpoint.uri for tokens that are not JWTs');
  if (!options.has('valid.issuer.uri') && flagOf(options, 'check.issuer', true))
    return needs('oauth.valid.issuer.uri or oauth.check.issuer=false');
  if (flagOf(options, 'check.audience', false) && !options.has('client.id'))
    return needs('oauth.client.id for oauth.check.audience');
  if (!options.get('username.claim')?.trim() && options.keys().some((name) => /^(fallback\.)?username\./.test(name)))
    return needs('oauth.username.claim');
  if (options.has('validation.skip.type.check') && options.has('check.access.token.type'))
    return needs('only one of oauth.check.access.token.type and oauth.validation.skip.type.check');
  if (hasKeys && Number(options.get('jwks.expiry.seconds')) <= refreshSeconds(options))
    return needs('an oauth.jwks.expiry.seconds above oauth.jwks.refresh.seconds');
  return null;
}

function rulesOf(options: StrimziOptions): StrimziRules {
  const claim = (name: string): NameClaim[] => {
    const text = options.get(`${name}.claim`)?.trim();
    if (!text) return [];
    const parts = text.matchAll(/\['([^']+)'\]|\["([^"]+)"\]/g);
    const path = text.startsWith('[') ? Array.from(parts, ([, single, double]) => single ?? double) : [text];
    return [{ path, prefix: options.get(`${name}.prefix`) ?? '' }];
  };
  const checksType = flagOf(options, 'check.access.token.type', !flagOf(options, 'validation.skip.type.check', false));
  const ofJwt = checksType ? { claims: ['typ', 'token_type'], value: 'Bearer' } : null;
  const validType = options.get('valid.token.type');
  const ofIntrospection = validType === undefined ? null : { claims: ['token_type'], value: validType };
  return {
    type: options.has('jwks.endpoint.uri') ? ofJwt : ofIntrospection,
    names: [...claim('username'), ...claim('fallback.username')],
    claimCheck: options.get('custom.claim.check') ?? null,
  };
}
