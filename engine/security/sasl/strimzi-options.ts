/** The options of Strimzi's OAuth handlers: which of them exist, and where they come from. */
import { ClaimCheckError, parseClaimCheck } from './claim-check.ts';

/** By name, without the prefix `oauth.`. */
export type StrimziOptions = ReadonlyMap<string, string>;

export const strimziOverridesKey = 'millrace.strimzi.oauth.overrides';
const prefix = 'oauth.';
const [yes, no] = [/^(true|yes|y|1)$/i, /^(false|no|n|0)$/i];
const seconds = /^[1-9]\d{0,8}$/;
const any = /^/;
const flag = new RegExp(`${yes.source}|${no.source}`, 'i');
const claim = /^\s*(?:$|[^[\s]|(?:\['[^']+'\]|\["[^"]+"\])(?:\.?\['[^']+'\]|\.?\["[^"]+"\])*\s*$)/;

export const urlOptions = [
  'jwks.endpoint.uri',
  'introspection.endpoint.uri',
  'userinfo.endpoint.uri',
  'token.endpoint.uri',
] as const;

/** The names of the options, and the values that can be enforced. */
const known: readonly (readonly [names: RegExp, values: RegExp])[] = [
  [/^(jwks|introspection|userinfo|token)\.endpoint\.uri$/, any],
  [/^jwks\.(refresh|expiry)\.seconds$/, seconds],
  [/^check\.(issuer|audience|access\.token\.type)$/, flag],
  [/^(access\.token\.is\.jwt|tokens\.not\.jwt|jwks\.ignore\.key\.use|validation\.skip\.type\.check)$/, flag],
  [/^(valid\.(issuer\.uri|token\.type)|custom\.claim\.check|(fallback\.)?username\.prefix)$/, any],
  [/^(fallback\.)?username\.claim$/, claim],
  [/^(client\.(id|secret|credentials\.grant\.type|assertion\.type)|scope|audience)$/, any],
  [/^((server\.bearer|access|refresh)\.token|client\.assertion)(\.location)?$/, any],
  [/^password\.grant\.(username|password)$/, any],
  [/^ssl\.truststore\.(location|password|type|certificates)$/, any],
  [/^ssl\.endpoint\.identification\.algorithm$/, /^(https)?$/i],
  // The others concern timing, metrics, Java and custom authorizers, and not which tokens are valid.
  [/^((connect|read)\.timeout|jwks\.refresh\.min\.pause|max\.token\.expiry)\.seconds$/, any],
  [/^(config\.id|enable\.metrics|fail\.fast|include\.accept\.header|http\.retr(ies|y\.pause\.millis))$/, any],
  [
    /^(groups\.claim(\.delimiter)?|ssl\.secure\.random\.implementation|crypto\.provider\.bouncycastle(\.position)?)$/,
    any,
  ],
];
/** A variable that starts like this is meant for the handler, so it is refused by name if it is unknown. */
const ofValidation = /^(check|custom|fallback|introspection|jwks|username|valid)/;

/**
 * The value of `strimziOverridesKey` for a process; null if it has no such variables or system properties. Unrelated
 * programs use the prefix `OAUTH_` too, so other names are left alone.
 */
export function strimziOverrides(
  variables: Readonly<Record<string, string | undefined>>,
  systemProperties: ReadonlyMap<string, string>,
): string | null {
  const all = Object.entries(variables);
  const inCapitals = all.filter(([name]) => /^OAUTH_[A-Z_]+$/.test(name));
  // As in Strimzi, later entries win.
  const entries = [
    ...all,
    ...inCapitals.map(([name, value]) => [name.toLowerCase().replaceAll('_', '.'), value] as const),
    ...systemProperties,
  ].filter(([key]) => {
    const name = key.slice(prefix.length);
    return key.startsWith(prefix) && (ofValidation.test(name) || known.some(([names]) => names.test(name)));
  });
  const pairs = entries.map(([key, value = '']) => `${key}=${value.replaceAll('%', '%25').replaceAll('&', '%26')}`);
  return pairs.length === 0 ? null : pairs.join('&');
}

export function strimziOptions(ofLoginModule: ReadonlyMap<string, string>, overrides: string | null): StrimziOptions {
  const pairs = (overrides ?? '').split('&').map((pair) => {
    const [key, value = ''] = pair.split(/=(.*)/s);
    return [key, value.replaceAll('%26', '&').replaceAll('%25', '%')] as const;
  });
  const all = [...ofLoginModule, ...pairs].filter(([key]) => key.startsWith(prefix));
  return new Map(all.map(([key, value]) => [key.slice(prefix.length), value]));
}

/** Names the options that cannot be enforced; null if there are none. It quotes no value. */
export function unenforcedOptions(options: StrimziOptions): string | null {
  const refused = [...options].flatMap(([name, value]) => {
    if (!known.some(([names, values]) => names.test(name) && values.test(value))) return `${prefix}${name}`;
    const error = name === 'custom.claim.check' ? claimCheckError(value) : null;
    return error === null ? [] : `${prefix}${name} (${error})`;
  });
  if (refused.length === 0) return null;
  return `these options of Strimzi's OAuth handler, or their values, cannot be enforced: ${refused.join(', ')}`;
}

function claimCheckError(text: string): string | null {
  try {
    parseClaimCheck(text);
    return null;
  } catch (error) {
    if (error instanceof ClaimCheckError) return error.message;
    throw error;
  }
}

export function flagOf(options: StrimziOptions, name: string, byDefault: boolean): boolean {
  const value = options.get(name);
  return value === undefined ? byDefault : yes.test(value);
}

/** A secret that an option has itself, or that is in a file, which is read for each request. */
export type SecretSource = { readonly text: string } | { readonly location: string };

export function secretOf(options: StrimziOptions, name: string): SecretSource | undefined {
  const [location, text] = [options.get(`${name}.location`), options.get(name)];
  if (location !== undefined) return { location };
  return text === undefined ? undefined : { text };
}

/** How the provider's certificate is verified. */
export function providerTrust(options: StrimziOptions): { ssl: Record<string, string>; skipsHostName: boolean } {
  return {
    ssl: Object.fromEntries([...options].filter(([name]) => name.startsWith('ssl.truststore.'))),
    skipsHostName: options.get('ssl.endpoint.identification.algorithm') === '',
  };
}

/** The parameters of a request for a token, apart from the client's credentials. */
export function grantOf(options: StrimziOptions): Record<string, string> {
  return {
    grant_type: options.get('client.credentials.grant.type') ?? 'client_credentials',
    ...Object.fromEntries([...options].filter(([name]) => name === 'scope' || name === 'audience')),
  };
}
