import { getSystemErrorName } from 'node:util';
import { pollIn, pollOut } from '#native/sockets.ts';
import { tlsFailure, wantsRead, wantsWrite } from '#native/tls.ts';
import type { PolledSocket, SocketTable } from './native-sockets.ts';
import { type NativeContext, peerCertificate } from './native-tls.ts';
import type { PendingConnection } from './native-transport.ts';

export interface ClientHandshakeOptions {
  readonly sockets: SocketTable;
  readonly native: NativeContext;
  /** For SNI; empty if the server is known only by its address. */
  readonly serverName: string;
  /** Receives the server's DER certificate once its chain is verified. Returns an error on a host name mismatch. */
  readonly checkIdentity: (certificate: Uint8Array) => Error | undefined;
  /** Transfers ownership of the slot to the caller. */
  readonly secure: (slot: number) => void;
  /** The caller must destroy the handshake. */
  readonly failed: (error: Error) => void;
}

/** The client's side of a TLS handshake on a native socket. No request is sent before the server is verified. */
export class ClientHandshake implements PolledSocket, PendingConnection {
  private readonly options: ClientHandshakeOptions;
  private slot = -1;
  private hasBegun = false;

  constructor(options: ClientHandshakeOptions) {
    this.options = options;
  }

  /** Takes over the connection by duplicating its descriptor. */
  start(fd: number): void {
    const { sockets, native, serverName } = this.options;
    const slot = sockets.add(fd, this);
    this.slot = slot;
    const result =
      slot < 0 ? slot : native.tls.connect(slot, sockets.native.descriptor(slot), native.context, serverName);
    this.hasBegun = result === 0;
    if (this.hasBegun) this.step();
    else this.fail(result);
  }

  wanted(): void {
    // A client begins its handshake whether or not its owner reads.
  }

  destroy(): void {
    if (this.hasBegun) this.options.native.tls.close(this.slot);
    if (this.slot >= 0) this.options.sockets.close(this.slot, false);
  }

  readable(): void {
    this.step();
  }

  writable(): void {
    this.step();
  }

  private step(): void {
    const { sockets, native } = this.options;
    const result = native.tls.handshake(this.slot);
    if (result === wantsRead) sockets.native.watch(this.slot, pollIn);
    else if (result === wantsWrite) sockets.native.watch(this.slot, pollOut);
    else if (result < 0) this.fail(result);
    else this.finish();
  }

  private finish(): void {
    const { native, checkIdentity, secure, failed } = this.options;
    const certificate = peerCertificate(native.tls, this.slot);
    const error = certificate === null ? new Error('the server has sent no certificate') : checkIdentity(certificate);
    if (error === undefined) secure(this.slot);
    else failed(error);
  }

  private fail(errno: number): void {
    const code = getSystemErrorName(errno);
    const reason = errno === tlsFailure ? this.options.native.tls.reason() : code;
    this.options.failed(Object.assign(new Error(`the TLS handshake failed: ${reason}`), { code }));
  }
}
