import { HttpError } from '../../common/http-error.ts';
import type { Caller } from './caller.ts';
import { isWithinShare } from './fair-share.ts';

/** Accounts for a request's buffered body bytes. A negative number releases them. Throws HttpError. */
export type Hold = (bytes: number) => void;

/** Limits the buffered bytes of incoming bodies, in total and per user. */
export class HeldBodies {
  readonly #maxBytes: number;
  #bytes = 0;
  readonly #bytesOfUser = new Map<string, number>();

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** For the request of one caller. Everything is released when the response is sent. */
  of(caller: Caller): Hold {
    let own = 0;
    let hasResponse = false;
    const add = (bytes: number): void => {
      own += bytes;
      this.#bytes += bytes;
      if (caller.user === null) return;
      const held = (this.#bytesOfUser.get(caller.user) ?? 0) + bytes;
      if (held === 0) this.#bytesOfUser.delete(caller.user);
      else this.#bytesOfUser.set(caller.user, held);
    };
    const onResponse = (): void => {
      add(-own);
      hasResponse = true;
    };
    return (bytes) => {
      if (hasResponse) return;
      caller.uses(this, onResponse);
      add(bytes);
      const held = caller.user === null ? 0 : (this.#bytesOfUser.get(caller.user) ?? 0);
      if (bytes > 0 && !isWithinShare(held, this.#bytes, this.#maxBytes))
        throw new HttpError(503, 'too many large request bodies are being received: try again');
    };
  }
}
