import { createHash } from 'node:crypto';
import { decodeJwt, errors } from 'jose';

/** A caller's identity, once the brokers have accepted its credentials. */
export interface Identity {
  /** Null if callers do not authenticate. */
  readonly name: string | null;
  /** Only tokens carry groups. */
  readonly groups: readonly string[];
}

export interface TokenClaims {
  readonly name: string;
  readonly groups: string;
}

export const anonymous: Identity = { name: null, groups: [] };

/** Parses a Basic or Bearer `Authorization` header. Returns null for other schemes. */
export function credentialsIn(header: string): { readonly kind: 'basic' | 'bearer'; readonly content: string } | null {
  const [, kind, content] = /^(Basic|Bearer) +(\S+)$/i.exec(header) ?? [];
  return kind === undefined || content === undefined
    ? null
    : { kind: kind.toLowerCase() as 'basic' | 'bearer', content };
}

/** Reads UTF-8, the only charset of RFC 7617. */
export function nameAndPassword(content: string): { readonly name: string; readonly password: string } {
  const text = Buffer.from(content, 'base64').toString();
  const [, name = '', password = ''] = /^([^:]*):(.*)$/s.exec(text) ?? [];
  return { name, password };
}

/** Extracts an authenticated caller's identity. The brokers have validated the token, so its claims are trusted. */
export function identityIn(header: string, claims: TokenClaims): Identity {
  const credentials = credentialsIn(header);
  if (credentials === null) return anonymous;
  if (credentials.kind === 'basic') return { name: nameAndPassword(credentials.content).name, groups: [] };
  const payload = payloadOf(credentials.content);
  const [name, groups] = [payload[claims.name], claimAt(payload, claims.groups)];
  return {
    name: typeof name === 'string' ? name.trim() : null,
    groups: [groups].flat().filter((each) => typeof each === 'string'),
  };
}

/** A key shared by all of a user's credentials. A token without a name gets its own key. */
export function userKey(header: string, claims: TokenClaims): string {
  const { name } = identityIn(header, claims);
  return name === null ? createHash('sha256').update(header).digest('hex') : `${credentialsIn(header)?.kind} ${name}`;
}

/** A claim by its name, or a nested one by a path with dots, such as Keycloak's `realm_access.roles`. */
function claimAt(payload: Readonly<Record<string, unknown>>, name: string): unknown {
  if (Object.hasOwn(payload, name)) return payload[name];
  const inner = (value: unknown, key: string): unknown => (value as Record<string, unknown> | null | undefined)?.[key];
  return name.split('.').reduce(inner, payload);
}

function payloadOf(token: string): Readonly<Record<string, unknown>> {
  try {
    return decodeJwt(token);
  } catch (error) {
    if (!(error instanceof errors.JWTInvalid)) throw error;
    return {};
  }
}
