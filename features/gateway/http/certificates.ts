import { unwatchFile, watchFile } from 'node:fs';
import type { Server } from 'node:https';
import type { TlsMaterial, TlsSettings } from '#engine/base/tls.ts';
import { contextOptions } from '#engine/io/net/tls-options.ts';
import type { Renewal } from '#engine/io/tls/renewal.ts';
import { maxStoreRetryMs, NotValidYet } from '#engine/io/tls/store-error.ts';

/** Where the certificates of HTTPS servers come from. */
export interface CertificateSource {
  readonly files: readonly string[];
  /** Rejects with a KeyStoreError. */
  load(): Promise<TlsMaterial>;
  renew(before: TlsMaterial): Promise<Renewal>;
}

export function certificateSource(settings: TlsSettings): CertificateSource {
  const files = [settings.keyStore.location, settings.trustStore.location, settings.crlLocation ?? null].filter(
    (file) => file !== null,
  );
  return {
    files: [...new Set(files)],
    load: async () => (await import('#engine/io/tls/load-material.ts')).loadMaterial(settings),
    renew: async (before) => (await import('#engine/io/tls/renewal.ts')).renewal(before, settings),
  };
}

/** The polling interval for the files. */
const checkIntervalMs = 5000;

export function httpsOptions(material: TlsMaterial): object {
  const { clientCertificates } = material;
  return {
    ...contextOptions(material),
    requestCert: clientCertificates !== 'none',
    rejectUnauthorized: clientCertificates === 'required',
  };
}

/** Reloads the certificates for new connections when their files change. The server has started with `first`. */
export function followCertificates(
  server: Pick<Server, 'setSecureContext'>,
  source: CertificateSource,
  first: TlsMaterial,
  failed: (error: unknown) => void,
  intervalMs = checkIntervalMs,
): Disposable {
  let [inUse, isClosed] = [first, false];
  let retry: NodeJS.Timeout | undefined;
  let reading = Promise.resolve();
  const renew = async (): Promise<void> => {
    const { material, rejection } = await source.renew(inUse);
    clearTimeout(retry);
    if (isClosed) return;
    if (material !== inUse) server.setSecureContext(contextOptions(material));
    inUse = material;
    if (rejection === null) return;
    failed(rejection);
    const waitMs = rejection instanceof NotValidYet ? rejection.untilMs - Date.now() : maxStoreRetryMs;
    retry = setTimeout(changed, Math.min(Math.max(waitMs, 1), maxStoreRetryMs)).unref();
  };
  // Files are read one after the other, so that the last change wins.
  const changed = (): void => {
    reading = reading.then(renew).catch(failed);
  };
  for (const file of source.files) watchFile(file, { interval: intervalMs, persistent: false }, changed);
  return {
    [Symbol.dispose]() {
      isClosed = true;
      clearTimeout(retry);
      for (const file of source.files) unwatchFile(file, changed);
    },
  };
}
