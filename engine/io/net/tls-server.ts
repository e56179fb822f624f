import type { Socket } from 'node:net';
import type { SecureContext, SecureContextOptions, Server, TLSSocket } from 'node:tls';
import { verifyPeer, verifyPresence } from '#native/tls.ts';
import { handshakeLimits } from '../../base/io-limits.ts';
import type { TlsMaterial } from '../../base/tls.ts';
import { currentTrust } from './current-trust.ts';
import { refusalOf, unencryptedSocket, untrusted } from './handshake-refusal.ts';
import { type Handshake, handshakes } from './handshakes.ts';
import { type NativeContext, nativeContext } from './native-tls.ts';
import { contextOptions } from './tls-options.ts';

/** Callbacks for the result of a handshake. */
export interface HandshakeCallbacks {
  /** `certificate` is the client's certificate in DER; null if it presented none. */
  secure(socket: TLSSocket, certificate: Uint8Array | null): void;
  /** The connection is closed. */
  failed(reason: string): void;
}

/** The first byte that a TLS client sends. */
const handshakeRecord = 0x16;

interface NativeServer extends NativeContext {
  /** OpenSSL's verify mode for client certificates. */
  readonly verify: number;
  readonly lists: Uint8Array | null;
}

/** Terminates TLS for one listener on this thread. It opens no port, but is handed accepted connections. */
export class TlsServer {
  #material: TlsMaterial;
  #trustedUntilMs: number;
  /** Created on first use. */
  #server: Server | null = null;
  #native: NativeServer | null | undefined;
  /** Keyed by the unencrypted socket, which outlasts the address of a connection that Node has refused. */
  readonly #waiting = new WeakMap<Socket, HandshakeCallbacks>();
  readonly #refused: (client: string, reason: string) => void;

  constructor(material: TlsMaterial, refused: (client: string, reason: string) => void) {
    this.#refused = refused;
    this.#material = material;
    this.#trustedUntilMs = currentTrust(material).untilMs;
  }

  /** New connections use the new certificates. Open connections continue. */
  renew(material: TlsMaterial): void {
    this.#material = material;
    this.#trustedUntilMs = currentTrust(material).untilMs;
    this.#server = null;
    this.#native = undefined;
  }

  /** The context for native connections; null if Node's streams are used instead. */
  get native(): NativeServer | null {
    this.#dropExpired();
    if (this.#native !== undefined) return this.#native;
    const { clientCertificates, crls } = this.#material;
    const context = nativeContext(this.#material, 'server');
    const presence = clientCertificates === 'required' ? verifyPresence : 0;
    const verify = clientCertificates === 'none' ? 0 : verifyPeer + presence;
    this.#native = context && { ...context, verify, lists: crls?.bytes ?? null };
    return this.#native;
  }

  /** Logs a refused client. */
  refused(client: string, reason: string): void {
    this.#refused(client, reason);
  }

  /** Begins the handshake when the client's first byte arrives. */
  accept(socket: Socket, secured: HandshakeCallbacks): void {
    const { remoteAddress = '' } = socket;
    const fail = (reason: string): void => {
      this.#waiting.delete(socket);
      this.#refused(remoteAddress, reason);
      secured.failed(reason);
      socket.destroy();
    };
    const waiting: HandshakeCallbacks = {
      secure: (encrypted, certificate) => {
        handshakes.done(handshake);
        secured.secure(encrypted, certificate);
      },
      failed: fail,
    };
    const begin = (): void => {
      const first = socket.read() as Uint8Array | null;
      if (first === null) {
        socket.destroy();
      } else if (first[0] === handshakeRecord) {
        socket.unshift(first);
        this.#waiting.set(socket, waiting);
        this.#dropExpired();
        this.#server ??= this.#create();
        this.#server.emit('connection', socket);
      } else fail('the client does not use TLS: it most likely has security.protocol=PLAINTEXT');
    };
    const handshake: Handshake = { begin, giveUp: fail };
    handshakes.add(handshake);
    socket.once('readable', () => handshakes.ready(handshake));
    socket.once('close', () => handshakes.done(handshake));
  }

  #dropExpired(): void {
    if (Date.now() >= this.#trustedUntilMs) this.renew(this.#material);
  }

  get #options(): SecureContextOptions {
    const { SSL_OP_NO_TICKET } = process.getBuiltinModule('node:crypto').constants;
    // Without session tickets, every connection's certificate is checked against the current trust store.
    return { ...contextOptions(this.#material), secureOptions: SSL_OP_NO_TICKET };
  }

  #create(): Server {
    // Loaded lazily, because it adds noticeably to a thread's startup time.
    const { createServer, createSecureContext } = process.getBuiltinModule('node:tls');
    const { clientCertificates } = this.#material;
    const options = this.#options;
    const server = createServer({
      ...options,
      requestCert: clientCertificates !== 'none',
      rejectUnauthorized: clientCertificates === 'required',
      handshakeTimeout: handshakeLimits.begunMs,
    });
    // Node's server omits allowPartialTrustChain when it creates its context.
    (server as unknown as { _sharedCreds: SecureContext })._sharedCreds = createSecureContext(options);
    server.on('secureConnection', (socket) => this.#secure(socket));
    server.on('tlsClientError', (error, socket) => {
      const reason = refusalOf(error, socket);
      if (reason !== null) this.#take(socket)?.failed(reason);
      socket.destroy();
    });
    return server;
  }

  #secure(socket: TLSSocket): void {
    const secured = this.#take(socket);
    const certificate = socket.getPeerX509Certificate();
    if (secured === undefined) socket.destroy();
    else if (certificate === undefined) secured.secure(socket, null);
    else if (socket.authorized) secured.secure(socket, certificate.raw);
    else {
      // Certificates are optional here, but an untrusted one is refused, as with `required`.
      secured.failed(untrusted(socket));
    }
  }

  #take(socket: TLSSocket): HandshakeCallbacks | undefined {
    const key = unencryptedSocket(socket);
    const secured = this.#waiting.get(key);
    this.#waiting.delete(key);
    return secured;
  }
}
