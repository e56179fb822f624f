import { unwatchFile, watchFile } from 'node:fs';
import type { Server } from 'node:https';
import type { TlsMaterial, TlsSettings } from '#engine/base/tls.ts';
import { contextOptions } from '#engine/io/net/tls-options.ts';

/** Where the certificates of HTTPS servers come from. */
export interface CertificateSource {
  readonly files: readonly string[];
  /** Rejects with a KeyStoreError. */
  load(): Promise<TlsMaterial>;
}

export function certificateSource(settings: TlsSettings): CertificateSource {
  const files = [settings.keyStore.location, settings.trustStore.location, settings.crlLocation ?? null].filter(
    (file) => file !== null,
  );
  return {
    files: [...new Set(files)],
    load: async () => (await import('#engine/io/tls/load-material.ts')).loadMaterial(settings),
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

/** Reloads the certificates for new connections when their files change. */
export function followCertificates(
  server: Pick<Server, 'setSecureContext'>,
  source: CertificateSource,
  failed: (error: unknown) => void,
): Disposable {
  let isClosed = false;
  const changed = async (): Promise<void> => {
    try {
      const material = await source.load();
      if (!isClosed) server.setSecureContext(contextOptions(material));
    } catch (error) {
      // Keep the old certificates. The file may be half written, and its next change triggers another reload.
      failed(error);
    }
  };
  for (const file of source.files) watchFile(file, { interval: checkIntervalMs, persistent: false }, changed);
  return {
    [Symbol.dispose]() {
      isClosed = true;
      for (const file of source.files) unwatchFile(file, changed);
    },
  };
}
