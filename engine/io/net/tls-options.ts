import type { SecureContextOptions } from 'node:tls';
import type { RevocationLists, TlsMaterial } from '../../base/tls.ts';
import { pemText } from '../tls/pem.ts';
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
    ...(material.crls && { crl: listsInPem(material.crls) }),
    // A certificate in the trust store is trusted even if its issuer is unknown.
    ...(trusted === null ? {} : { ca: [...trusted], allowPartialTrustChain: true }),
  };
}

export function listsInPem({ bytes, lists }: RevocationLists): string[] {
  return lists.map(({ start, end }) => pemText('X509 CRL', Buffer.from(bytes.subarray(start, end)).toString('base64')));
}

/** Node takes OpenSSL's security level only as part of a list that has ciphers for TLS 1.2. */
function withWeakKeys(ciphers: string | null): string {
  const all = ciphers ?? process.getBuiltinModule('node:tls').DEFAULT_CIPHERS;
  return all.split(':').every((name) => name.startsWith('TLS_')) ? all : `${all}:@SECLEVEL=1`;
}
