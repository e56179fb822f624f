import type { TlsMaterial } from '#engine/base/tls.ts';
import { TlsClient } from '#engine/io/net/tls-client.ts';

/** Connections that are opened together share one reading, because decrypting a store is expensive. */
const maxAgeMs = 1000;

/** Gives each new connection the current certificates. It rejects only if they have never been read. */
export function renewingTls(
  load: () => Promise<TlsMaterial>,
  nowMs = () => performance.now(),
): () => Promise<TlsClient> {
  let known: { readonly text: string; readonly client: TlsClient } | undefined;
  let reading: Promise<TlsClient> | undefined;
  let readAtMs = 0;
  const read = async (): Promise<TlsClient> => {
    try {
      const material = await load();
      const text = JSON.stringify(material);
      if (text !== known?.text) known = { text, client: new TlsClient(material) };
    } catch (error) {
      // A store may be half written, or a temporary file that has been removed since the client started.
      if (known === undefined) throw error;
    }
    readAtMs = nowMs();
    return known.client;
  };
  return () => {
    if (known !== undefined && nowMs() - readAtMs < maxAgeMs) return Promise.resolve(known.client);
    reading ??= read().finally(() => {
      reading = undefined;
    });
    return reading;
  };
}
