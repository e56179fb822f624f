/** Connects the gateway to the cluster on behalf of a caller. */

import { type Client, connect } from '#client/client.ts';
import { KafkaError, NoResponse } from '#client/errors.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { isUndecodable } from '#engine/base/undecodable.ts';
import { digests } from '#engine/io/digests.ts';
import { kerberos } from '#engine/io/kerberos.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { gssapiClient } from '#engine/security/sasl/gssapi.ts';
import { KerberosError } from '#engine/security/sasl/kerberos.ts';
import { type SaslClients, saslClients } from '#engine/security/sasl/sasl-clients.ts';
import { HttpError } from '../common/http-error.ts';
import type { Caller } from './http/caller.ts';
import { credentialsIn, nameAndPassword } from './identity.ts';

export interface CallerListener extends ConnectSettings {
  /** The SASL mechanisms available to callers. Empty if the listener does not use SASL. */
  readonly mechanisms: readonly string[];
  /** For GSSAPI: `name@host` of the broker on a host. */
  readonly kerberosService?: ((host: string) => string) | undefined;
}

export interface CallerSettings extends CallerListener {
  /** Fallback SASL listeners, for callers that cannot authenticate on the first one. */
  readonly otherListeners?: readonly CallerListener[];
  /** Signs a caller's address for forwarding to brokers. Only a node's built-in gateway can do this. */
  readonly forward?: (address: string) => Uint8Array;
  /** The reason why callers have no usable listener, if that is the case. */
  readonly error?: string;
}

export interface CallerConnection {
  readonly client: Client;
  readonly settings: ConnectSettings;
  /** Authenticates in the same way with another `Authorization` header. Undefined without SASL. */
  readonly clientsOf: ((header: string | null) => SaslClients) | undefined;
}

/**
 * KDC errors by credentials. A KDC locks an account after a few failures, so a wrong password is not retried for
 * another broker.
 */
type KdcRejections = Map<string, KerberosError>;

/** Mechanisms that never send the password come first. With GSSAPI the gateway gets a ticket for the caller. */
const withPassword = ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN', 'GSSAPI'];

/**
 * Tries each listener and mechanism, because only one of them may know the user. Throws HttpError if the caller has no
 * credentials that the cluster could check, and KafkaError if it refuses them.
 */
export async function connectCaller(
  { otherListeners = [], forward, error, ...first }: CallerSettings,
  caller: Pick<Caller, 'authorization' | 'address'>,
): Promise<CallerConnection> {
  if (error !== undefined) throw new HttpError(40301, error);
  // A caller without an address has disconnected, and must not get the gateway's address instead.
  if (forward !== undefined && caller.address === null) throw new HttpError(400, 'the connection was closed');
  const forwarded = forward === undefined ? {} : { forwardedAddress: forward(caller.address!) };
  const kdcRejections: KdcRejections = new Map();
  const ways = [first, ...otherListeners].flatMap(({ mechanisms, kerberosService, ...listener }) =>
    usableMechanisms(mechanisms, caller.authorization).map((mechanism) => {
      const clientsOf =
        mechanism === null
          ? undefined
          : (header: string | null) => authenticateWith(mechanism, header, kerberosService, kdcRejections);
      const authenticate = clientsOf?.(caller.authorization);
      return { clientsOf, settings: { ...listener, ...forwarded, authenticate } };
    }),
  );
  let refusal: unknown;
  for (const way of ways) {
    try {
      return { ...way, client: await connect(way.settings) };
    } catch (error) {
      // A further listener may have a certificate for outside clients, whose CA the node does not trust.
      const isUntrusted = error instanceof NoResponse && error.reason === 'insecure';
      if (isAuthenticationFailure(error)) refusal = error;
      else if (refusal === undefined || !isUntrusted) throw error;
    }
  }
  throw refusal ?? unauthorized(`no listener of the cluster accepts ${credentialsText(caller.authorization)}`);
}

/** Null stands for a connection without SASL. */
function usableMechanisms(enabled: readonly string[], header: string | null): (string | null)[] {
  if (enabled.length === 0) return [null];
  const usable = requireCredentials(header).kind === 'bearer' ? ['OAUTHBEARER'] : withPassword;
  return usable.filter((each) => enabled.includes(each));
}

/** Authenticates with the credentials in an `Authorization` header. */
export function authenticateWith(
  mechanism: string,
  header: string | null,
  serviceOn?: CallerListener['kerberosService'],
  kdcRejections: KdcRejections = new Map(),
): SaslClients {
  const { kind, content } = requireCredentials(header);
  if (kind === 'bearer') return saslClients({ mechanism, jaas: null, digests, fetchToken: async () => content });
  const { name, password } = nameAndPassword(content);
  if (isUndecodable(name + password)) throw unauthorized('the name and the password must be encoded as UTF-8');
  if (mechanism === 'GSSAPI') {
    return async (host) => {
      if (serviceOn === undefined) throw new KerberosError("the broker's principal names no host");
      if (kdcRejections.has(content)) throw kdcRejections.get(content);
      try {
        return await gssapiClient(kerberos, { kind: 'password', principal: name, password }, serviceOn(host));
      } catch (error) {
        if (error instanceof KerberosError && error.reason === 'staleClientKey') kdcRejections.set(content, error);
        throw error;
      }
    };
  }
  const quoted = (text: string): string => `"${text.replace(/[\\"]/g, '\\$&')}"`;
  const jaas = `module required username=${quoted(name)} password=${quoted(password)};`;
  return saslClients({ mechanism, jaas, digests });
}

function requireCredentials(header: string | null): NonNullable<ReturnType<typeof credentialsIn>> {
  const credentials = credentialsIn(header ?? '');
  if (credentials === null) throw unauthorized('a name and a password are needed');
  return credentials;
}

export function credentialsText(header: string | null): string {
  return credentialsIn(header ?? '')?.kind === 'bearer' ? 'this token' : 'this name and password';
}

export function isAuthenticationFailure(error: unknown): boolean {
  return error instanceof KafkaError && error.code === errorCode.SASL_AUTHENTICATION_FAILED;
}

export function unauthorized(reason: string): HttpError {
  return new HttpError(40101, `HTTP 401 Unauthorized: ${reason}`);
}
