import type { Caller } from './caller.ts';
import { isWithinShare } from './fair-share.ts';
import { HttpError } from './http-error.ts';

/** Counts the bytes that one request holds of its body; a negative number gives some back. Throws HttpError. */
export type Hold = (bytes: number) => void;

/** What all requests together hold of bodies that are still arriving has a limit, and so has each user's share. */
export class HeldBodies {
  readonly #mostBytes: number;
  #bytes = 0;
  readonly #bytesOfUser = new Map<string, number>();

  constructor(mostBytes: number) {
    this.#mostBytes = mostBytes;
  }

  /** For the request of one caller. When it is answered, everything is given back. */
  of(caller: Caller): Hold {
    let own = 0;
    let isAnswered = false;
    const add = (bytes: number): void => {
      own += bytes;
      this.#bytes += bytes;
      if (caller.user === null) return;
      const held = (this.#bytesOfUser.get(caller.user) ?? 0) + bytes;
      if (held === 0) this.#bytesOfUser.delete(caller.user);
      else this.#bytesOfUser.set(caller.user, held);
    };
    const answered = (): void => {
      add(-own);
      isAnswered = true;
    };
    return (bytes) => {
      if (isAnswered) return;
      caller.uses(this, answered);
      add(bytes);
      const held = caller.user === null ? 0 : (this.#bytesOfUser.get(caller.user) ?? 0);
      if (bytes > 0 && !isWithinShare(held, this.#bytes, this.#mostBytes))
        throw new HttpError(503, 'too many long bodies arrive at the same time: try again');
    };
  }
}
