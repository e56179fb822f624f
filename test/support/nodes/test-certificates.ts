import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TlsMaterial } from '#engine/base/tls.ts';
import { type Credentials, makeAuthority, makeCertificate } from '#features/common/certificates/issue.ts';
import { makeTempDir } from './temp-dir.ts';

/** A certificate authority for tests. It provides its certificates as strings and as files. */
export class TestCertificates {
  readonly authority: Credentials = makeAuthority('authority');
  readonly directory = makeTempDir('millrace-certificates-');
  /** A trust store in PEM. */
  readonly trustStore = join(this.directory, 'authority.pem');

  constructor() {
    writeFileSync(this.trustStore, this.authority.certificate);
  }

  /** Writes a PEM key store, replacing any with the same name. Pass `hosts` for a node's certificate. */
  keyStore(name: string, hosts: readonly string[] = []): string {
    const { key, certificate } = makeCertificate(this.authority, name, hosts);
    const path = join(this.directory, `${name}.pem`);
    writeFileSync(path, `${key}${certificate}`);
    return path;
  }

  /** Returns the TLS material for a connection. Without a name, it includes no certificate. */
  material(name: string | null, hosts: readonly string[] = [], terms: Partial<TlsMaterial> = {}): TlsMaterial {
    const own = name === null ? null : makeCertificate(this.authority, name, hosts);
    return {
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.3',
      ciphers: null,
      clientCertificates: 'none',
      checksHostNames: true,
      key: own?.key ?? null,
      chain: own?.certificate ?? null,
      trusted: [this.authority.certificate],
      ...terms,
    };
  }

  /** Settings for a node that uses TLS on every listener, or for a client. */
  properties(keyStore?: string): Record<string, string> {
    return {
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': this.trustStore,
      ...(keyStore === undefined ? {} : { 'ssl.keystore.type': 'PEM', 'ssl.keystore.location': keyStore }),
    };
  }
}
