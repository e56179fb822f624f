/** Translates the login module options with which Strimzi's OAuth handler validates JWTs. */

/** A claim that may hold the user's name, by its path in the token. */
export interface NameClaim {
  readonly path: readonly string[];
  readonly prefix: string;
}

export const strimziKeysOption = 'oauth.jwks.endpoint.uri';

const translated =
  /^oauth\.(jwks\.(endpoint\.uri|refresh\.seconds)|valid\.issuer\.uri|check\.(issuer|audience|access\.token\.type)|client\.id|(fallback\.)?username\.(claim|prefix)|ssl\.truststore\.(location|password|type|certificates))$/;
/** These concern timing, metrics, the node's own login and custom authorizers, and not which tokens are valid. */
const harmless =
  /^oauth\.(config\.id|enable\.metrics|fail\.fast|include\.accept\.header|(connect|read)\.timeout\.seconds|http\.retr(ies|y\.pause\.millis)|jwks\.refresh\.min\.pause\.seconds|groups\.claim(\.delimiter)?|client\.secret|token\.endpoint\.uri|scope|audience|ssl\.secure\.random\.implementation)$/;
const [yes, no] = [/^(true|yes|y|1)$/i, /^(false|no|n|0)$/i];
/** Options that are supported only with their default values. */
const defaults = new Map([
  ['oauth.access.token.is.jwt', yes],
  ['oauth.jwks.ignore.key.use', no],
  ['oauth.ssl.endpoint.identification.algorithm', /^https$/i],
]);
const nestedClaim = /^\['[^']+'\](\.?\['[^']+'\])*$/;

function isEnforced(key: string, value: string): boolean {
  if (!key.startsWith('oauth.') || harmless.test(key)) return true;
  if (!translated.test(key)) return defaults.get(key)?.test(value) === true;
  if (key.startsWith('oauth.check.')) return yes.test(value) || no.test(value);
  if (key.endsWith('.seconds')) return /^[1-9]\d{0,5}$/.test(value);
  return !key.endsWith('.claim') || !value.trim().startsWith('[') || nestedClaim.test(value.trim());
}

/** Returns an error message if an option is missing or cannot be enforced. It quotes no value. */
export function strimziSettings(options: ReadonlyMap<string, string>) {
  const refused = [...options].filter(([key, value]) => !isEnforced(key, value)).map(([key]) => key);
  if (refused.length > 0)
    return `these options of Strimzi's OAuth handler, or their values, cannot be enforced: ${refused.join(', ')}`;
  const get = (name: string) => options.get(`oauth.${name}`);
  const needs = (what: string) => `Strimzi's OAuth handler needs ${what} in sasl.jaas.config`;
  const [keysUrl, issuer = null, clientId] = [
    options.get(strimziKeysOption),
    get('valid.issuer.uri'),
    get('client.id'),
  ];
  const checksAudience = yes.test(get('check.audience') ?? '');
  const claim = (name: string): NameClaim[] => {
    const text = get(`${name}.claim`)?.trim();
    if (!text) return [];
    const path = text.startsWith('[') ? text.slice(2, -2).split(/'\]\.?\['/) : [text];
    return [{ path, prefix: get(`${name}.prefix`) ?? '' }];
  };
  const [first] = claim('username');
  if (keysUrl === undefined) return needs(strimziKeysOption);
  if (issuer === null && !no.test(get('check.issuer') ?? ''))
    return needs('oauth.valid.issuer.uri or oauth.check.issuer=false');
  if (checksAudience && clientId === undefined) return needs('oauth.client.id for oauth.check.audience');
  if (first === undefined && options.keys().some((key) => /^oauth\..*username\./.test(key)))
    return needs('oauth.username.claim');
  const stores = [...options].filter(([key]) => key.startsWith('oauth.ssl.truststore.'));
  return {
    keysUrl,
    issuer,
    ssl: Object.fromEntries(stores.map(([key, value]) => [key.slice('oauth.'.length), value])),
    audiences: checksAudience ? [clientId!] : null,
    nameClaim: 'sub',
    clockSkewSeconds: 0,
    refreshMs: 1000 * Number(get('jwks.refresh.seconds') ?? 300),
    strimzi: {
      needsBearerType: !no.test(get('check.access.token.type') ?? ''),
      names: [first ?? { path: ['sub'], prefix: '' }, ...claim('fallback.username')],
    },
  };
}

export interface StrimziClaims {
  readonly needsBearerType: boolean;
  /** The first that the token has gives the name. */
  readonly names: readonly NameClaim[];
}

/** The user of a token whose signature is valid, or the reason to refuse it. */
export function strimziUser(
  claims: Readonly<Record<string, unknown>>,
  rules: StrimziClaims,
): { name: string } | string {
  if (rules.needsBearerType && (claims.typ ?? claims.token_type) !== 'Bearer')
    return 'the claim typ or token_type is not Bearer, which oauth.check.access.token.type demands';
  for (const { path, prefix } of rules.names) {
    const name = path.reduce<unknown>(
      (part, key) => (typeof part === 'object' ? (part as typeof claims | null)?.[key] : undefined),
      claims,
    );
    if ((typeof name === 'string' && name !== '') || Number.isSafeInteger(name)) return { name: `${prefix}${name}` };
  }
  return `the token has no name in ${rules.names.map(({ path }) => path.join('.')).join(' or ')}`;
}
