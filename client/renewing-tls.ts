import type { TlsMaterial } from '#engine/base/tls.ts';
import { TlsClient } from '#engine/io/net/tls-client.ts';

/** Connections that are opened together share one reading, because decrypting a store is expensive. */
const maxAgeMs = 1000;

/** Gives each new connection the current certificates. It rejects only if they have never been read. */
export function renewingTls(
  load: () => Promise<TlsMaterial>,
  nowMs = () => performance.now(),
): () => Promise<TlsClient> {
  let known: { readonly text: string; readonly material: TlsMaterial; readonly client: TlsClient } | undefined;
  let reading: Promise<TlsClient> | undefined;
  let readAtMs = 0;
  const read = async (): Promise<TlsClient> => {
    try {
      const material = await load();
      const text = JSON.stringify(material);
      if (text !== known?.text) {
        if (known !== undefined) {
          const { checkReplacement } = await import('#engine/io/tls/usability.ts');
          checkReplacement(known.material, material, { nowMs: Date.now(), isNative: false });
        }
        known = { text, material, client: new TlsClient(material) };
      }
    } catch (error) {
      // A store may be half written, not valid yet, or a temporary file that has been removed since the client started.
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
