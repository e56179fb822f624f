import { getCiphers } from 'node:tls';
import type { TlsMaterial, TlsSettings, UnusedInput } from '../../base/tls.ts';
import { javaOptions } from '../java-options.ts';
import { defaultTrust } from './default-trust.ts';
import { readRevocationLists } from './revocation-lists.ts';
import { KeyStoreError } from './store-error.ts';
import { readKeyStore, readTrustStore } from './stores.ts';

/** Reads the stores that the settings name. Throws KeyStoreError. */
export async function loadMaterial(settings: TlsSettings): Promise<TlsMaterial> {
  const { keyStore, trustStore, side, obsoleteVersions, crlLocation, ...terms } = settings;
  const { ciphers, unsupported } = supportedCiphers(terms.ciphers);
  const skipped = [...obsoleteVersions, ...unsupported];
  const found: UnusedInput[] = [];
  const entry = await readKeyStore(keyStore, side, found);
  const configured = await readTrustStore(trustStore, found);
  const verifiesClients = side === 'server' && terms.clientCertificates !== 'none';
  const trusted = configured ?? (await defaultTrust());
  const crls = verifiesClients
    ? await readRevocationLists(crlLocation, javaOptions(), trusted ?? [], found)
    : undefined;
  // One file may be both the key store and the trust store.
  const unused = [...new Map(found.map((each) => [each.text, each])).values()];
  return {
    ...terms,
    ...(crls && { crls }),
    ...(unused.length > 0 && { unused }),
    ciphers,
    key: entry?.key ?? null,
    chain: entry?.chain ?? null,
    trusted,
    ...(skipped.length > 0 && {
      warning: `these TLS protocols and cipher suites are obsolete or unknown, and are not used: ${skipped.join(', ')}`,
    }),
  };
}

/** Throws KeyStoreError if none is left. */
function supportedCiphers(configured: string | null): { ciphers: string | null; unsupported: string[] } {
  if (configured === null) return { ciphers: null, unsupported: [] };
  const known = getCiphers();
  const { supported, unsupported = [] } = Object.groupBy(configured.split(':'), (each) =>
    known.includes(each.toLowerCase()) ? 'supported' : 'unsupported',
  );
  if (supported !== undefined) return { ciphers: supported.join(':'), unsupported };
  throw new KeyStoreError(`ssl.cipher.suites has ${unsupported.join(', ')}, which this system does not support`);
}
