import type { SecureContextOptions } from 'node:tls';
import type { TlsMaterial } from '../../base/tls.ts';

/** Node's TLS options that clients and servers share. */
export function contextOptions(material: TlsMaterial): SecureContextOptions {
  const { key, chain, trusted, ciphers, minVersion, maxVersion } = material;
  return {
    minVersion,
    maxVersion,
    ...(ciphers === null ? {} : { ciphers }),
    ...(key === null || chain === null ? {} : { key, cert: chain }),
    // A certificate in the trust store is trusted even if its issuer is unknown.
    ...(trusted === null ? {} : { ca: [...trusted], allowPartialTrustChain: true }),
  };
}
