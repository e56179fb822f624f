import { errorCode } from '../../protocol/errors.ts';
import type { Principal } from '../principal.ts';

/** The server's reaction to a client's message. */
export type SaslStep =
  /** Authentication continues with this challenge. */
  | { readonly kind: 'challenge'; readonly bytes: Uint8Array }
  | {
      readonly kind: 'authenticated';
      readonly bytes: Uint8Array;
      readonly session: SaslSession;
      /** Absent if another system has issued the credential. */
      readonly credential?: UsedCredential;
    }
  | {
      readonly kind: 'refused';
      /** The reason for the log. It contains no secret. */
      readonly reason: string;
      /**
       * The message for the client. Without it, the client gets a general text, so that it cannot find out which users
       * exist.
       */
      readonly told?: string;
    };

/** Identifies the password or delegation token with which a client has authenticated. */
export type UsedCredential =
  | { readonly kind: 'password'; readonly name: string; readonly digest: Uint8Array }
  | { readonly kind: 'token'; readonly id: string };

export interface SaslSession {
  readonly principal: Principal;
  /** When the client's credential expires, in milliseconds since 1970; undefined if it does not. */
  readonly expiresAtMs?: number | undefined;
}

/** The server's side of one SASL exchange. After a failure or a success it accepts no further message. */
export interface SaslServer {
  /** Why the exchange will fail, if a challenge has told the client so. Many clients then just disconnect. */
  readonly rejection?: string | null;
  next(message: Uint8Array): SaslStep | Promise<SaslStep>;
}

/** The client's side of one SASL exchange. */
export interface SaslClient {
  readonly mechanism: string;
  first(): Uint8Array;
  /**
   * Takes the server's response and returns the next message. Null: the exchange is complete on this side, and the
   * server has proved its identity if the mechanism requires that. Throws SaslRejection.
   */
  next(challenge: Uint8Array): Uint8Array | null | Promise<Uint8Array | null>;
}

/** Authentication failed: the server rejected it (with its error code), or cannot be trusted. */
export class SaslRejection extends Error {
  readonly errorCode: number;

  constructor(message: string, code: number = errorCode.SASL_AUTHENTICATION_FAILED) {
    super(message);
    this.errorCode = code;
  }
}

export function userPrincipal(name: string, fromToken = false): Principal {
  return { type: 'User', name, fromToken };
}

export function refused(reason: string, told?: string): SaslStep {
  return told === undefined ? { kind: 'refused', reason } : { kind: 'refused', reason, told };
}
