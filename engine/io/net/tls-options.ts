import type { SecureContextOptions } from 'node:tls';
import type { TlsMaterial } from '../../base/tls.ts';
import { currentTrust } from './current-trust.ts';

/** Node's TLS options that clients and servers share. */
export function contextOptions(material: TlsMaterial): SecureContextOptions {
  const { key, chain, ciphers, minVersion, maxVersion } = material;
  const { trusted } = currentTrust(material);
  const offered = material.allowsWeakCertificates === true ? withWeakKeys(ciphers) : ciphers;
  return {
    minVersion,
    maxVersion,
    // Without parameters, a server cannot use the DHE suites.
    dhparam: 'auto',
    ...(offered === null ? {} : { ciphers: offered }),
    ...(key === null || chain === null ? {} : { key, cert: chain }),
    ...(material.crls && { crl: [...material.crls] }),
    // A certificate in the trust store is trusted even if its issuer is unknown.
    ...(trusted === null ? {} : { ca: [...trusted], allowPartialTrustChain: true }),
  };
}

/** Node takes OpenSSL's security level only as part of a list that has ciphers for TLS 1.2. */
function withWeakKeys(ciphers: string | null): string {
  const all = ciphers ?? process.getBuiltinModule('node:tls').DEFAULT_CIPHERS;
  return all.split(':').every((name) => name.startsWith('TLS_')) ? all : `${all}:@SECLEVEL=1`;
}
