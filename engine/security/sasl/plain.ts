/** SASL/PLAIN (RFC 4616) sends name and password as they are, so it is only for encrypted connections. */
import type { Digests } from '../../base/digests.ts';
import { decodeUtf8 } from '../../protocol/utf8.ts';
import { utf8 } from '../../protocol/utf8-bytes.ts';
import {
  refused,
  type SaslClient,
  SaslRejection,
  type SaslServer,
  type SaslStep,
  type UsedCredential,
  userPrincipal,
} from './exchange.ts';
import type { LoginModule } from './jaas.ts';

export type PlainUsers = ReadonlyMap<string, string>;

/** A section of a JAAS file may also hold the modules of other mechanisms. */
const otherLoginModules = /\.(scram|oauthbearer|krb5)loginmodule$/i;

/**
 * Names and passwords from options of the form `user_NAME="PASSWORD"`. If several modules name a user, the first counts.
 */
export function plainUsers(modules: readonly LoginModule[]): PlainUsers {
  const users = new Map<string, string>();
  for (const { options } of modules.filter(({ name }) => !otherLoginModules.test(name)).reverse()) {
    for (const [key, value] of options) if (key.startsWith('user_')) users.set(key.slice('user_'.length), value);
  }
  return users;
}

export function plainServer(users: PlainUsers, digests: Digests): SaslServer {
  return { next: (message) => check(message, users, digests) };
}

/** Returns the refusal if the message is malformed. */
export function parsePlain(
  message: Uint8Array,
): { authorizationId: string; name: string; password: string } | SaslStep {
  const parts = decodeUtf8(message, 0, message.length).split('\0');
  if (parts.length !== 3) {
    const text = `Invalid SASL/PLAIN response: expected 3 tokens, got ${parts.length}`;
    return refused(text, text);
  }
  const [authorizationId = '', name = '', password = ''] = parts;
  if (name === '') return authenticationFailure('username not specified');
  if (password === '') return authenticationFailure('password not specified');
  return { authorizationId, name, password };
}

function check(message: Uint8Array, users: PlainUsers, digests: Digests): SaslStep {
  const parsed = parsePlain(message);
  if ('kind' in parsed) return parsed;
  const { authorizationId, name, password } = parsed;
  const expected = users.get(name);
  // Digests have equal lengths, so comparing takes the same time for known and unknown users.
  const given = digests.hash('sha256', utf8(password));
  const isSame = digests.equal(given, digests.hash('sha256', utf8(expected ?? '')));
  if (!isSame || expected === undefined) return authenticationFailure('Invalid username or password');
  if (authorizationId !== '' && authorizationId !== name) {
    return authenticationFailure('Client requested an authorization id that is different from username');
  }
  const credential = { kind: 'password', name, digest: given } as const;
  return { kind: 'authenticated', bytes: new Uint8Array(0), session: { principal: userPrincipal(name) }, credential };
}

/** Tells whether a credential is still that of its user. */
export function plainChecker(users: PlainUsers, digests: Digests): (used: UsedCredential) => boolean {
  const current = new Map([...users].map(([name, password]) => [name, digests.hash('sha256', utf8(password))]));
  return (used) =>
    used.kind === 'password' && current.has(used.name) && digests.equal(used.digest, current.get(used.name)!);
}

function authenticationFailure(why: string): SaslStep {
  const text = `Authentication failed: ${why}`;
  return refused(text, text);
}

export function plainClient(name: string, password: string): SaslClient {
  return {
    mechanism: 'PLAIN',
    first: () => utf8(`\0${name}\0${password}`),
    next(challenge) {
      if (challenge.length > 0)
        throw new SaslRejection('the server responded to PLAIN authentication with a challenge');
      return null;
    },
  };
}
