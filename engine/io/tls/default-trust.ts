import { existsSync } from 'node:fs';
import { getCACertificates } from 'node:tls';
import { trustStoreOfJavaOptions } from '../../metadata/config/java-options.ts';
import { javaOptions } from '../java-options.ts';
import { readTrustStore } from './stores.ts';

/** Node's own CAs, including those of NODE_EXTRA_CA_CERTS, and these. */
export function withDefaultAuthorities(trusted: readonly string[]): string[] {
  return distinct([...trusted, ...getCACertificates().map((text) => `${text.trimEnd()}\n`)]);
}

/** A server names all of its CAs when it asks for a certificate, and Java refuses a handshake message above 32 KB. */
function distinct(certificates: readonly string[]): string[] {
  // The same certificate may come with lines of another length.
  return Array.from(Map.groupBy(certificates, (text) => text.replaceAll(/\s/g, '')).values(), ([first]) => first);
}

/**
 * The CAs that are trusted where no trust store is configured; null stands for Node's own. As in Java, the store that
 * `-Djavax.net.ssl.trustStore` names replaces them unless its file does not exist. Throws KeyStoreError.
 */
export async function defaultTrust(): Promise<string[] | null> {
  const store = trustStoreOfJavaOptions(javaOptions());
  if (store === null || !existsSync(store.location)) return null;
  const trusted = await readTrustStore({ ...store, key: null, keyPassword: null, certificates: null });
  return trusted && distinct(trusted);
}
