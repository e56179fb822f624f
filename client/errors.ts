import { ReasonedError } from '#engine/base/reasoned-error.ts';
import { errorMessage, errorName, isRetriable } from '#engine/protocol/errors.ts';

/** A broker responded with an error code. */
export class KafkaError extends Error {
  override readonly name = 'KafkaError';
  /** A value of `errorCode` in engine/protocol/errors.ts. */
  readonly code: number;
  /** The broker's or client's message, or else the error code's default message. */
  readonly text: string;

  constructor(code: number, about: string, text?: string | null) {
    // A broker's text may be empty.
    const said = text || errorMessage(code);
    super(`${about}: ${errorName(code) ?? `error ${code}`}: ${said}`);
    this.code = code;
    this.text = said;
  }

  /** Whether the same request may succeed later. */
  get isRetriable(): boolean {
    return isRetriable(this.code);
  }
}

/**
 * With `unreachable` (no connection) and `insecure` (an untrusted certificate or failed TLS negotiation), the request
 * was not sent. With `disconnected`, `timeout` and `malformed` (an invalid response), it was sent and may have taken
 * effect. `closed` means that the caller closed the client.
 */
export type NoResponseReason = 'unreachable' | 'insecure' | 'disconnected' | 'timeout' | 'malformed' | 'closed';

/** No usable response was received. */
export class NoResponse extends ReasonedError<NoResponseReason> {
  override readonly name = 'NoResponse';

  /** The broker is down or slow, so an idempotent request may succeed on retry. */
  get isDisconnected(): boolean {
    return this.reason === 'unreachable' || this.reason === 'disconnected' || this.reason === 'timeout';
  }
}

/** Throws a KafkaError unless `code` is 0. */
export function throwIfError(code: number, about: string, text?: string | null): void {
  if (code !== 0) throw new KafkaError(code, about, text);
}
