import { X509Certificate } from 'node:crypto';
import { getCACertificates } from 'node:tls';
import { revocationStore } from '../../base/certificate-expiry.ts';
import type { CertificateExpiry, TlsMaterial } from '../../base/tls.ts';
import { pemBlocks } from './pem.ts';

const bare = (pem: string): string => pem.replaceAll(/\s/g, '');

/** The certificates that listeners present or trust, except Node's public CAs, and their revocation lists. */
export function certificateDates(materials: ReadonlyMap<string, TlsMaterial>): CertificateExpiry[] {
  const ofNode = new Set(getCACertificates('bundled').map(bare));
  const found = new Map<string, CertificateExpiry>();
  const add = (entry: CertificateExpiry): void => {
    // These fields are the labels of a metric, so they must be unique.
    const key = JSON.stringify([entry.listener, entry.store, entry.subject, entry.serial]);
    if (entry.notAfterMs < (found.get(key)?.notAfterMs ?? Number.POSITIVE_INFINITY)) found.set(key, entry);
  };
  for (const [listener, { chain, trusted, asClient, crls }] of materials) {
    const stores = [
      ['keystore', pemBlocks(`${chain ?? ''}${asClient?.chain ?? ''}`).map(({ text }) => text)],
      ['truststore', (trusted ?? []).filter((text) => !ofNode.has(bare(text)))],
    ] as const;
    for (const [store, texts] of stores) {
      for (const text of texts) {
        // A certificate that has only alternative names has no subject.
        const { subject: lines = '', serialNumber: serial, validToDate } = new X509Certificate(text);
        const subject = lines.split('\n').reverse().join(',');
        add({ listener, store, subject, serial, notAfterMs: validToDate.getTime() });
      }
    }
    // An expired delta list still revokes, and locks nobody out.
    for (const { issuer: subject, nextUpdateMs: notAfterMs, isDelta } of crls?.lists ?? [])
      if (notAfterMs !== null && !isDelta) add({ listener, store: revocationStore, serial: '', subject, notAfterMs });
  }
  return [...found.values()];
}
