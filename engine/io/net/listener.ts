import { createServer, type Server, type Socket } from 'node:net';
import { getSystemErrorName } from 'node:util';
import { closeDuplicate, takeDescriptor } from '#native/descriptors.ts';
import { assert } from '../../base/assert.ts';
import { transportLimits } from '../../base/io-limits.ts';
import type { Listener, Transport, TransportEvents } from '../../base/transport.ts';
import { subjectOf } from '../tls/distinguished-name.ts';
import { BindError } from './bind-error.ts';
import { descriptorOf, detach, type HandOver, reattach } from './hand-over.ts';
import { NativeHandshake } from './native-handshake.ts';
import { type SocketTable, threadSockets } from './native-sockets.ts';
import { threadTls } from './native-tls.ts';
import { NativeTransport } from './native-transport.ts';
import { rewrap } from './rewrap.ts';
import { SocketTransport } from './socket-transport.ts';
import type { HandshakeCallbacks, TlsServer } from './tls-server.ts';

const ebadf = 9;

/** How accepted connections are treated, whichever thread accepted them. */
export interface AcceptOptions {
  /** Called for a new connection. Returns its event handlers, or null to close it immediately. */
  readonly accept: (transport: Transport) => TransportEvents | null;
  /** If set, connections use TLS. */
  readonly tls?: TlsServer | undefined;
}

export interface ListenOptions extends AcceptOptions {
  readonly host: string;
  /** 0 means a free port. */
  readonly port: number;
  /** Lets other threads listen on the same port; see supportsReusePort and probeBind. */
  readonly reusePort?: boolean;
  readonly backlog?: number;
  /** Called if accepting a connection or reopening the port fails. */
  readonly failed: (error: Error) => void;
  /** Hands connections over to other threads. */
  readonly handOver?: HandOver;
}

/**
 * Adopts a connection that another thread accepted; the caller still owns `fd`. Returns false if descriptors are
 * exhausted. Node's streams need the descriptor before the stream exists, so it leaks if the thread exits in between.
 * `tlsOffer` identifies the TLS state of an already encrypted connection.
 */
export function adopt(fd: number, remoteAddress: string, entrance: AcceptOptions, tlsOffer?: number): boolean {
  const { accept, tls } = entrance;
  const sockets = threadSockets();
  if (tlsOffer !== undefined) return adoptEncrypted(fd, remoteAddress, accept, tlsOffer);
  if (sockets !== null && (tls === undefined || tls.native !== null)) {
    const transport = new NativeTransport(sockets);
    transport.setAddresses({ remoteAddress, remotePort: 0, localAddress: '', localPort: 0 });
    const events = accept(transport);
    if (events === null) return true;
    if (tls === undefined) transport.startOn(fd, events);
    else beginNativeHandshake(transport, fd, events, tls, sockets);
    return true;
  }
  const socket = reattach(fd);
  if (socket !== null) begin(socket, entrance, remoteAddress);
  return socket !== null;
}

/** The connection keeps the certificates of its handshake, even if the listener's have changed since. */
function adoptEncrypted(fd: number, remoteAddress: string, accept: AcceptOptions['accept'], tlsOffer: number): boolean {
  const sockets = threadSockets();
  const native = threadTls();
  if (sockets === null || native === null) return false;
  const transport = new NativeTransport(sockets);
  transport.setAddresses({ remoteAddress, remotePort: 0, localAddress: '', localPort: 0 });
  const events = accept(transport);
  const take = (slot: number): number => native.tls.take(tlsOffer, slot, sockets.native.descriptor(slot));
  if (events !== null) transport.startEncryptedWithFd(fd, events, native.channel, take);
  return true;
}

/** Adopts a socket that arrived in a message, or that could not be sent in one. */
export function receive(socket: object, remoteAddress: string, entrance: AcceptOptions): void {
  begin(socket as Socket, entrance, remoteAddress);
}

/** Reclaims a connection that this thread had offered. Returns false if descriptors are exhausted. */
export function reclaim(offer: number, remoteAddress: string, entrance: AcceptOptions): boolean {
  const fd = takeDescriptor(offer);
  if (fd === null) return false;
  const isTaken = adopt(fd, remoteAddress, entrance);
  closeDuplicate(fd);
  return isTaken;
}

/** Listens; rejects with BindError. */
export async function listen(options: ListenOptions): Promise<Listener> {
  const listener = new TcpListener(options);
  await listener.open();
  return listener;
}

class TcpListener implements Listener {
  readonly #options: ListenOptions;
  #port: number;
  #server: Server | null = null;
  #state: 'listening' | 'paused' | 'closed' = 'listening';
  #retry: NodeJS.Timeout | null = null;

  constructor(options: ListenOptions) {
    this.#options = options;
    this.#port = options.port;
  }

  get port(): number {
    return this.#port;
  }

  open(): Promise<void> {
    return new Promise((resolve, reject) => {
      const { host, reusePort = false, backlog = transportLimits.backlog, failed } = this.#options;
      const server = this.#create();
      this.#server = server;
      server.once('error', (error) => {
        if (this.#server === server) this.#server = null;
        reject(new BindError(host, this.#port, error));
      });
      server.listen({ host, port: this.#port, reusePort, backlog }, () => {
        const address = server.address();
        if (address !== null && typeof address === 'object') this.#port = address.port;
        server.removeAllListeners('error');
        server.on('error', failed);
        resolve();
      });
    });
  }

  /**
   * Closes the listening socket. Otherwise the kernel would keep assigning a shared port's connections to this thread.
   */
  pause(): void {
    if (this.#state !== 'listening') return;
    this.#state = 'paused';
    this.#stop(() => {});
  }

  resume(): void {
    if (this.#state !== 'paused') return;
    this.#state = 'listening';
    this.#reopen();
  }

  close(done: () => void): void {
    assert(this.#state !== 'closed', 'a listener is closed once');
    this.#state = 'closed';
    this.#stop(done);
  }

  #stop(done: () => void): void {
    if (this.#retry !== null) clearTimeout(this.#retry);
    this.#retry = null;
    const server = this.#server;
    this.#server = null;
    if (server === null) {
      setImmediate(done);
      return;
    }
    // The callback of `close` would wait for the server's own (TLS) connections, which may stay open.
    server.close();
    setImmediate(done);
  }

  #reopen(): void {
    this.open().then(
      () => {
        if (this.#state !== 'listening') this.#stop(() => {});
      },
      (error: Error) => {
        this.#options.failed(error);
        if (this.#state !== 'listening') return;
        this.#retry = setTimeout(() => this.#reopen(), transportLimits.listenRetryMs);
      },
    );
  }

  #create(): Server {
    const options = { noDelay: true, keepAlive: true, allowHalfOpen: true, pauseOnConnect: true };
    return createServer(options, (socket) => this.#accepted(socket));
  }

  #accepted(socket: Socket): void {
    const { handOver } = this.#options;
    if (handOver?.isWanted()) {
      const { remoteAddress = '' } = socket;
      const offer = detach(socket);
      if (offer !== null) {
        handOver.give(offer, remoteAddress);
        return;
      }
      if (handOver.pass?.(socket, remoteAddress) === true) return;
    }
    begin(socket, this.#options);
  }
}

function begin(
  socket: Socket,
  { accept, tls }: AcceptOptions,
  // The address is missing if the client has already disconnected.
  remoteAddress = socket.remoteAddress ?? '',
): void {
  const sockets = tls === undefined || tls.native !== null ? threadSockets() : null;
  const transport = sockets === null ? new SocketTransport() : new NativeTransport(sockets);
  transport.setAddresses({
    remoteAddress,
    remotePort: socket.remotePort ?? 0,
    localAddress: socket.localAddress ?? '',
    localPort: socket.localPort ?? 0,
  });
  const events = accept(transport);
  if (events === null) socket.destroy();
  else if (transport instanceof NativeTransport) {
    if (tls === undefined) transport.startWith(socket, events);
    else {
      beginNativeHandshake(transport, descriptorOf(socket), events, tls, sockets!);
      socket.destroy();
    }
  } else if (tls === undefined) beginStream(transport, socket, events);
  else beginTls(transport, socket, events, tls);
}

/** Without native sockets, Node's streams are used. */
function beginStream(transport: SocketTransport, socket: Socket, events: TransportEvents): void {
  transport.setEvents(events);
  const rewrapped = rewrap(socket, () => transport.onread());
  if (rewrapped === null) transport.attach(socket, false);
  else transport.attach(rewrapped, true);
}

/**
 * Starts the handshake of a native connection. The caller still owns `fd`, which is null if the connection has closed.
 */
function beginNativeHandshake(
  transport: NativeTransport,
  fd: number | null,
  events: TransportEvents,
  tls: TlsServer,
  sockets: SocketTable,
): void {
  const { channel, ...native } = tls.native!;
  const greeting = new NativeHandshake({
    ...native,
    sockets,
    secure: (slot, certificate) => {
      transport.startAfterHandshake(slot, channel);
      events.secured?.(certificate === null ? null : subjectOf(certificate));
    },
    failed: (reason, isFault) => {
      if (isFault) tls.refused(transport.remoteAddress, reason);
      transport.fail(new Error(`the TLS handshake failed: ${reason}`));
    },
  });
  transport.waitForHandshake(greeting, events);
  const failure = fd === null ? -ebadf : greeting.start(fd);
  if (failure < 0) transport.fail(new Error(`accept ${getSystemErrorName(failure)}`));
}

function beginTls(transport: SocketTransport, socket: Socket, events: TransportEvents, tls: TlsServer): void {
  transport.setEvents(events);
  const secure: HandshakeCallbacks = {
    secure: (encrypted, certificate) => {
      events.secured?.(certificate === null ? null : subjectOf(certificate));
      if (transport.isEnding) encrypted.destroy();
      else transport.attach(encrypted, false);
    },
    failed: (reason) => transport.fail(new Error(`the TLS handshake failed: ${reason}`)),
  };
  transport.waitFor(socket, () => tls.accept(socket, secure));
}
