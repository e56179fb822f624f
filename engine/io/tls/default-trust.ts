import { existsSync } from 'node:fs';
import { getCACertificates } from 'node:tls';
import { trustStoreOfJavaOptions } from '../../metadata/config/java-options.ts';
import { javaOptions } from '../java-options.ts';
import { KeyStoreError } from './store-error.ts';
import { readTrustStore } from './stores.ts';

/**
 * Node's own CAs, including those of NODE_EXTRA_CA_CERTS, and these, each once. A server names all of them when it asks
 * for a certificate, and Java refuses a handshake message above 32 KB.
 */
export function withDefaultAuthorities(trusted: readonly string[]): string[] {
  const all = [...trusted, ...getCACertificates().map((text) => `${text.trimEnd()}\n`)];
  // The same certificate may come with lines of another length.
  return Array.from(Map.groupBy(all, (text) => text.replaceAll(/\s/g, '')).values(), ([first]) => first);
}

/**
 * The servers that are trusted where no trust store is configured. Null stands for Node's own CAs, and the store that
 * `-Djavax.net.ssl.trustStore` names is added to them. If it cannot be read, `problem` says why. Without it
 * fewer servers are trusted, so it does not keep a node from starting.
 */
export async function defaultClientTrust(): Promise<{ trusted: string[] | null; problem: string | null }> {
  try {
    const trusted = await readJvmStore();
    return { trusted: trusted && withDefaultAuthorities(trusted), problem: null };
  } catch (error) {
    if (!(error instanceof KeyStoreError)) throw error;
    return { trusted: null, problem: `javax.net.ssl.trustStore is ignored: ${error.message}` };
  }
}

/**
 * The clients that are trusted where no trust store is configured. As in Java, the JVM's store replaces the public CAs
 * unless its file does not exist. Throws KeyStoreError.
 */
export async function defaultServerTrust(): Promise<string[] | null> {
  const store = trustStoreOfJavaOptions(javaOptions());
  return store !== null && existsSync(store.location) ? readJvmStore() : null;
}

async function readJvmStore(): Promise<string[] | null> {
  const store = trustStoreOfJavaOptions(javaOptions());
  return store && readTrustStore({ ...store, key: null, keyPassword: null, certificates: null });
}
