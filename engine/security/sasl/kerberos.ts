/** The Kerberos library interface for GSSAPI, implemented in engine/io/kerberos.ts. */
import { SaslRejection } from './exchange.ts';

/** The key with which a listener decrypts tickets. */
export interface ServiceKey {
  readonly principal: string;
  /** Undefined: the system's default keytab. */
  readonly keytab: string | undefined;
}

/** Where a client's tickets come from. An undefined path stands for the library's default. */
export type KerberosCredentials =
  | ({ readonly kind: 'keytab' } & ServiceKey)
  | {
      readonly kind: 'cache';
      readonly principal: string | undefined;
      readonly cache: string | undefined;
      /** For when the cache has no valid ticket. */
      readonly fallback?: ServiceKey;
    }
  | { readonly kind: 'password'; readonly principal: string; readonly password: string };

/** A token, and the security context to pass to the next call. */
export interface ContextStep {
  readonly context: Uint8Array;
  readonly message: Uint8Array;
}

export interface AcceptedTicket extends ContextStep {
  /** The client's principal, such as `alice@EXAMPLE.COM`. */
  readonly client: string;
  readonly defaultRealm: string;
}

/** The promises reject with KerberosError. */
export interface Kerberos {
  /** Why Kerberos cannot be used here, or not with this key; null if it can. It blocks, so it is for startup only. */
  problem(key?: ServiceKey): string | null;
  accept(key: ServiceKey, token: Uint8Array): Promise<AcceptedTicket>;
  /** `service` is `name@host`. With `wasRefused`, cached tickets may be outdated, and are replaced. */
  initiate(credentials: KerberosCredentials, service: string, wasRefused?: boolean): Promise<ContextStep>;
  wrap(context: Uint8Array, message: Uint8Array): Promise<ContextStep>;
  unwrap(context: Uint8Array, message: Uint8Array): Promise<ContextStep>;
}

/** The failures that an operator can fix, with the texts that name them in errors. */
export const kerberosCauses = {
  clockSkew: 'the clock skew is too great',
  unknownService: 'the KDC does not know the service principal',
  otherService: "the ticket is for a service principal other than the broker's",
  staleServiceKey: "the broker's keytab does not have the key of the ticket",
  unknownClient: 'the KDC does not know the client principal',
  staleClientKey: "the KDC rejects the client's key",
  noCredentials: 'the client has no Kerberos credentials',
  expired: 'the ticket has expired',
  noKdc: 'no KDC can be reached',
} as const;

export type KerberosCause = keyof typeof kerberosCauses;

/** A failure of this side's Kerberos library, as opposed to a rejection by the peer. */
export class KerberosError extends SaslRejection {
  readonly reason: KerberosCause | undefined;

  constructor(detail: string, reason?: KerberosCause) {
    super(reason === undefined ? `Kerberos: ${detail}` : `Kerberos: ${kerberosCauses[reason]} (${detail})`);
    this.reason = reason;
  }
}
