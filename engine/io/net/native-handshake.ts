import { getSystemErrorName } from 'node:util';
import { pollIn, pollOut } from '../../../native-bindings/sockets.ts';
import { type NativeTls, wantsRead, wantsWrite } from '../../../native-bindings/tls.ts';
import { type Handshake, handshakes } from './handshakes.ts';
import type { PolledSocket, SocketTable } from './native-sockets.ts';
import type { Beginning } from './native-transport.ts';

export interface NativeHandshakeOptions {
  readonly sockets: SocketTable;
  readonly tls: NativeTls;
  /** Prepared for `tls`. */
  readonly context: unknown;
  readonly verify: number;
  /**
   * The slot belongs to the caller from now on. `certificate`: the client's certificate in DER; null if it showed none.
   */
  readonly secure: (slot: number, certificate: Uint8Array | null) => void;
  /** `isFault`: the client made an error, and did not only close the connection. */
  readonly failed: (reason: string, isFault: boolean) => void;
}

const notStarted = -1;
/** Most certificates have one or two thousand bytes. */
const certificateRoom = new Uint8Array(64 * 1024);
const eproto = 71;

/** A native socket from its first byte until its TLS handshake is done. */
export class NativeHandshake implements PolledSocket, Beginning, Handshake {
  readonly #options: NativeHandshakeOptions;
  #slot: number = notStarted;
  #isWanted = false;
  #hasBegun = false;
  #isOver = false;

  constructor(options: NativeHandshakeOptions) {
    this.#options = options;
  }

  /** Continues the connection under a descriptor of its own. Returns the negative errno if there is none left. */
  start(fd: number): number {
    this.#slot = this.#options.sockets.add(fd, this);
    if (this.#slot < 0) return this.#slot;
    if (this.#isWanted) this.#await();
    else this.#watch(0);
    return 0;
  }

  wanted(): void {
    if (this.#isWanted || this.#isOver) return;
    this.#isWanted = true;
    if (this.#slot >= 0) this.#await();
  }

  /** The client's time starts here. */
  #await(): void {
    handshakes.add(this);
    this.#watch(pollIn);
  }

  destroy(): void {
    if (this.#isOver) return;
    const { sockets, tls } = this.#options;
    this.#over();
    if (this.#hasBegun) tls.close(this.#slot);
    if (this.#slot >= 0) sockets.close(this.#slot, false);
  }

  giveUp(reason: string): void {
    this.#options.failed(reason, true);
  }

  readable(): void {
    if (this.#hasBegun) this.#step();
    else if (this.#isWanted) {
      this.#watch(0);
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
    const { tls, secure, failed } = this.#options;
    const result = tls.handshake(this.#slot);
    if (result === wantsRead) this.#watch(pollIn);
    else if (result === wantsWrite) this.#watch(pollOut);
    else if (result === -eproto) failed(reasonOf(tls.reason()), true);
    else if (result < 0) failed(getSystemErrorName(result), false);
    else {
      const length = tls.certificate(this.#slot, certificateRoom);
      this.#over();
      secure(this.#slot, length === 0 ? null : certificateRoom.slice(0, length));
    }
  }

  #over(): void {
    this.#isOver = true;
    handshakes.done(this);
  }

  #watch(flags: number): void {
    this.#options.sockets.native.watch(this.#slot, flags);
  }
}

/** Errors of OpenSSL for bytes that are not TLS. */
const foreign = /wrong version number|http request|proxy request|packet length|bad record type|record layer failure/;

function reasonOf(reason: string): string {
  if (foreign.test(reason)) return 'the client does not use TLS: it most likely has security.protocol=PLAINTEXT';
  return reason === 'certificate verify failed' ? `the client's certificate is not trusted` : reason;
}
