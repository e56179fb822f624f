import { loadPrebuilt } from './load-native.ts';

/**
 * The functions of tls.c, for sockets with slots from engine/io/net/native-sockets.ts. Functions that return a byte
 * count return a negative errno on failure.
 */
export interface NativeTls {
  /** 1 if Node has an OpenSSL that tls.c can use. */
  isKnown(): number;
  /**
   * The shared settings of a listener's connections. A server's `trusted` may be empty, and a client's `key`. `ciphers` are
   * for TLS 1.2 and `suites` for TLS 1.3. Null: Node's OpenSSL has an unknown version, or refuses the settings.
   */
  context(
    key: string,
    chain: string,
    trusted: string,
    ciphers: string,
    suites: string,
    minVersion: number,
    maxVersion: number,
    allowsWeakCertificates: boolean,
    checksRevocations: boolean,
  ): unknown;
  /** Begins the server's side of a connection. `verify`: the sum of `verifyPeer` and `verifyPresence`, or 0. */
  accept(slot: number, fd: number, context: unknown, verify: number): number;
  /** Begins the client's side, which verifies the server's chain but not its name. `serverName` may be empty. */
  connect(slot: number, fd: number, context: unknown, serverName: string): number;
  /** 0 when it is done; `wantsRead` or `wantsWrite` if it must continue when the socket is readable or writable. */
  handshake(slot: number): number;
  /**
   * Runs `handshake` in libuv's pool. Until `done` is called, the slot must not be used and its socket must stay open.
   * A context that checks revocations needs `lists`, which may be dated up to `maxAheadSeconds` ahead.
   */
  handshakeInPool(
    slot: number,
    done: (result: number) => void,
    lists: Uint8Array | null,
    maxAheadSeconds: number,
  ): void;
  /**
   * Parses revocation lists in libuv's pool, once for all threads. `lists` has the SHA-256 digests of the file's path and
   * of the lists, and then the lists in DER. The result is 0, or `tlsFailure` if one is malformed.
   */
  parseLists(lists: Uint8Array, done: (result: number) => void): void;
  /** After a short read, any further bytes trigger a poll event. */
  read(slot: number, into: Uint8Array): number;
  /** Stops after `maxBytes`. After EAGAIN or a short write, the retry must begin with the same remaining bytes. */
  write(
    slot: number,
    pieces: readonly unknown[],
    from: number,
    to: number,
    skipBytes: number,
    maxBytes: number,
  ): number;
  /** 1 if received bytes are left that no read has returned. */
  hasPending(slot: number): number;
  /** Returns the length of the peer's DER certificate, or 0 if it has none, and writes it to `into` if it fits. */
  certificate(slot: number, into: Uint8Array): number;
  shutDown(slot: number): number;
  /** Call this before the socket is closed. It sends a close_notify alert if the socket accepts one. */
  close(slot: number): number;
  /**
   * Takes the connection out of its slot, with the bytes that it has buffered, and offers it to other threads under the
   * number of its descriptor's offer. It is freed if this thread ends before another has called `hold` or `take`.
   */
  offer(slot: number, offer: number): number;
  /** Ties the offer's lifetime to this thread instead of the offering thread. */
  hold(offer: number): number;
  /** Adopts an offered connection on one of this thread's descriptors. */
  take(offer: number, slot: number, fd: number): number;
  /** Frees an offer, unless it was taken. */
  discard(offer: number): number;
  /** Why the last handshake, read or write failed. */
  reason(): string;
}

/** The protocol version numbers on the wire. */
export const tlsVersions = { 'TLSv1.2': 0x0303, 'TLSv1.3': 0x0304 } as const;
export const wantsRead = 1;
export const wantsWrite = 2;
/** -EPROTO: `reason` says what went wrong. */
export const tlsFailure = -71;
export const verifyPeer = 1;
export const verifyPresence = 2;

/** Null if there is no binary for this platform: see build.ts. */
export const loadNativeTls = (): NativeTls | null => loadPrebuilt<NativeTls>('tls');
