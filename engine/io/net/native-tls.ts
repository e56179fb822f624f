import { loadNativeTls, type NativeTls, tlsFailure, tlsVersions } from '#native/tls.ts';
import type { TlsMaterial } from '../../base/tls.ts';
import { turnLimits } from '../../base/turn-limits.ts';
import { currentTrust } from './current-trust.ts';
import { threadSockets } from './native-sockets.ts';
import type { ByteChannel } from './native-transport.ts';

/** Certificates and ciphers, prepared for native connections. */
export interface NativeContext {
  readonly tls: NativeTls;
  readonly channel: ByteChannel;
  readonly context: unknown;
}

let loaded: Pick<NativeContext, 'tls' | 'channel'> | null | undefined;

/** The native TLS of this thread; null if this system has none. */
export function threadTls(): Pick<NativeContext, 'tls' | 'channel'> | null {
  if (loaded !== undefined) return loaded;
  const sockets = threadSockets();
  const tls = sockets === null ? null : loadNativeTls();
  loaded =
    tls === null || sockets === null ? null : { tls, channel: encrypted(tls, (slot) => sockets.native.shutDown(slot)) };
  return loaded;
}

function encrypted(tls: NativeTls, shutDown: (slot: number) => number): ByteChannel {
  return {
    read: (slot, into) => tls.read(slot, into),
    write: (slot, pieces, from, to, skipBytes) =>
      tls.write(slot, pieces, from, to, skipBytes, turnLimits.encryptedBytes),
    shutDown: (slot) => {
      tls.shutDown(slot);
      return shutDown(slot);
    },
    hasPending: (slot) => tls.hasPending(slot),
    reason: (errno) => (errno === tlsFailure ? tls.reason() : undefined),
    offer: (slot, offer) => tls.offer(slot, offer),
    release: (slot) => {
      tls.close(slot);
    },
  };
}

/** Lets the relaying thread manage the TLS state of connections in transit. */
export const tlsOffers = {
  /** Makes the state outlive the offering thread. Returns false if that thread has already exited. */
  hold: (offer: number): boolean => threadTls()?.tls.hold(offer) === 0,
  /** Frees the state, unless a thread has taken it. */
  discard: (offer: number): void => void threadTls()?.tls.discard(offer),
};

/** Null if this thread has no native TLS, or native TLS does not support these settings. */
export function nativeContext(material: TlsMaterial, side: 'server' | 'client'): NativeContext | null {
  const known = threadTls();
  const { key, chain, clientCertificates, minVersion, maxVersion } = material;
  const { trusted } = currentTrust(material);
  // Only Node has the bundle of public CAs.
  const isKnown = trusted !== null || (side === 'server' && clientCertificates === 'none');
  const hasKey = key !== null && chain !== null;
  if (known === null || !isKnown || (side === 'server' && !hasKey)) return null;
  const all = (material.ciphers ?? process.getBuiltinModule('node:tls').DEFAULT_CIPHERS).split(':');
  const suites = all.filter((name) => name.startsWith('TLS_'));
  const ciphers = all.filter((name) => !name.startsWith('TLS_'));
  // As in Node, if all ciphers belong to one TLS version, the other version is not offered.
  const min = ciphers.length === 0 ? 'TLSv1.3' : minVersion;
  const max = suites.length === 0 ? 'TLSv1.2' : maxVersion;
  const context = known.tls.context(
    hasKey ? key : '',
    chain ?? '',
    trusted?.join('') ?? '',
    ciphers.join(':'),
    suites.join(':'),
    tlsVersions[min],
    tlsVersions[max],
    material.allowsWeakCertificates === true,
    material.crls !== undefined,
  );
  return context === null ? null : { ...known, context };
}

/** The peer's certificate in DER; null if it has sent none. */
export function peerCertificate(tls: NativeTls, slot: number): Uint8Array | null {
  const length = tls.certificate(slot, new Uint8Array(1));
  if (length <= 0) return null;
  const certificate = new Uint8Array(length);
  tls.certificate(slot, certificate);
  return certificate;
}
