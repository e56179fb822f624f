import { ReasonedError } from '../engine/base/reasoned-error.ts';
import { errorMessage, errorName, isRetriable } from '../engine/protocol/errors.ts';

/** A broker responded with an error code. */
export class KafkaError extends Error {
  override readonly name = 'KafkaError';
  /** A number of `errorCode` in engine/protocol/errors.ts. */
  readonly code: number;
  /** What the broker or the client has to say; otherwise the code's own text. */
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
 * `unreachable`: there was no connection, so the request was not sent. `insecure`: it was not sent either, because the
 * broker's certificate is not trusted, or both sides found no common encryption. The next three come after the request
 * was sent, and the broker may have carried it out: `disconnected`, `timeout`, and `malformed` for bytes that are no
 * response to it. `closed`: the caller closed the client.
 */
export type NoResponseReason = 'unreachable' | 'insecure' | 'disconnected' | 'timeout' | 'malformed' | 'closed';

/** No usable response came. */
export class NoResponse extends ReasonedError<NoResponseReason> {
  /** Users of `millrace/queue` can match on this released name. */
  override readonly name = 'NoAnswer';

  /** The broker is away or slow, so a request that may be repeated can succeed later. */
  get isDisconnected(): boolean {
    return this.reason === 'unreachable' || this.reason === 'disconnected' || this.reason === 'timeout';
  }
}

/** Throws a KafkaError unless `code` is 0. */
export function throwIfError(code: number, about: string, text?: string | null): void {
  if (code !== 0) throw new KafkaError(code, about, text);
}
