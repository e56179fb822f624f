import { getSystemErrorName } from 'node:util';
import { pollIn, pollOut, watchNothing } from '#native/sockets.ts';
import { type NativeTls, tlsFailure, wantsRead, wantsWrite } from '#native/tls.ts';
import { maxClockAheadMs } from '../../base/clock-ahead.ts';
import { type Handshake, handshakes } from './handshakes.ts';
import type { PolledSocket, SocketTable } from './native-sockets.ts';
import { peerCertificate } from './native-tls.ts';
import type { PendingConnection } from './native-transport.ts';

export interface NativeHandshakeOptions {
  readonly sockets: SocketTable;
  readonly tls: NativeTls;
  /** The context created by `tls`. */
  readonly context: unknown;
  readonly verify: number;
  /** The bytes of the listener's revocation lists; null if it has none. */
  readonly lists: Uint8Array | null;
  /**
   * Transfers ownership of the slot to the caller. `certificate` is the client's, in DER; null if it presented none.
   */
  readonly secure: (slot: number, certificate: Uint8Array | null) => void;
  /** `isFault` distinguishes a client error from a plain disconnect. */
  readonly failed: (reason: string, isFault: boolean) => void;
}

const notStarted = -1;

/** A native socket from its first byte until its TLS handshake is done. Its cryptography runs in libuv's pool. */
export class NativeHandshake implements PolledSocket, PendingConnection, Handshake {
  readonly #options: NativeHandshakeOptions;
  #slot: number = notStarted;
  #isWanted = false;
  #hasBegun = false;
  #isStepping = false;
  #isFinished = false;

  constructor(options: NativeHandshakeOptions) {
    this.#options = options;
  }

  /** Takes over the connection by duplicating its descriptor. Returns the negative errno on failure. */
  start(fd: number): number {
    this.#slot = this.#options.sockets.add(fd, this);
    if (this.#slot < 0) return this.#slot;
    if (this.#isWanted) this.#startWaiting();
    else this.#watch(0);
    return 0;
  }

  wanted(): void {
    if (this.#isWanted || this.#isFinished) return;
    this.#isWanted = true;
    if (this.#slot >= 0) this.#startWaiting();
  }

  /** Starts the handshake timeout. */
  #startWaiting(): void {
    handshakes.add(this);
    this.#watch(pollIn);
  }

  destroy(): void {
    if (this.#isFinished) return;
    this.#finish();
    if (!this.#isStepping) this.#close();
  }

  #close(): void {
    const { sockets, tls } = this.#options;
    if (this.#hasBegun) tls.close(this.#slot);
    if (this.#slot >= 0) sockets.close(this.#slot, false);
  }

  giveUp(reason: string): void {
    this.#options.failed(reason, true);
  }

  readable(): void {
    if (this.#hasBegun) this.#step();
    else if (this.#isWanted) {
      this.#watch(watchNothing);
      handshakes.ready(this);
    } else this.#options.failed('the client closed the connection', false);
  }

  writable(): void {
    this.#step();
  }

  begin(): void {
    const { sockets, tls, context, verify, failed } = this.#options;
    const done = tls.accept(this.#slot, sockets.native.descriptor(this.#slot), context, verify);
    if (done < 0) {
      failed(getSystemErrorName(done), true);
      return;
    }
    this.#hasBegun = true;
    this.#step();
  }

  #step(): void {
    if (this.#isStepping) return;
    this.#isStepping = true;
    this.#watch(watchNothing);
    const { tls, lists } = this.#options;
    handshakes.step((stepped) => {
      const done = (result: number): void => {
        this.#isStepping = false;
        this.#afterStep(result);
        stepped();
      };
      tls.handshakeInPool(this.#slot, done, lists, maxClockAheadMs / 1000);
    });
  }

  #afterStep(result: number): void {
    const { tls, secure, failed } = this.#options;
    if (this.#isFinished) this.#close();
    else if (result === wantsRead) this.#watch(pollIn);
    else if (result === wantsWrite) this.#watch(pollOut);
    else if (result === tlsFailure) failed(reasonOf(tls.reason()), true);
    else if (result < 0) failed(getSystemErrorName(result), false);
    else {
      this.#finish();
      secure(this.#slot, peerCertificate(tls, this.#slot));
    }
  }

  #finish(): void {
    this.#isFinished = true;
    handshakes.done(this);
  }

  #watch(flags: number): void {
    this.#options.sockets.native.watch(this.#slot, flags);
  }
}

/** The errors that OpenSSL reports for non-TLS traffic. */
const foreign = /wrong version number|http request|proxy request|packet length|bad record type|record layer failure/;

function reasonOf(reason: string): string {
  if (foreign.test(reason)) return 'the client does not use TLS: it most likely has security.protocol=PLAINTEXT';
  return reason.replace(/^certificate verify failed/, `the client's certificate is not trusted`);
}
