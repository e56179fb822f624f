import type { ClientCertificates, TlsSettings, TlsSide, TlsVersion } from '../base/tls.ts';
import type { EffectiveBrokerConfig } from '../metadata/config/resolve.ts';
import { ConfigError } from '../metadata/config/types.ts';
import type { ConfigValues } from '../metadata/config/values.ts';
import { httpListener, listenerValues } from './protocols.ts';

/** The text of a configuration key; null if it is not set and has no default. */
export type TextOf = (key: string) => string | null;

/** The `ssl.` keys of a listener; see `listenerValues`. */
export function textsOf(values: ConfigValues): TextOf {
  return (key) => {
    const value = values.get(key);
    if (typeof value === 'boolean') return String(value);
    return Array.isArray(value) ? value.join(',') : values.textOrNull(key);
  };
}

const versions: readonly TlsVersion[] = ['TLSv1.2', 'TLSv1.3'];
/** Java accepts these names, but does not negotiate them. */
const obsoleteVersions = ['SSLv2Hello', 'SSLv3', 'TLSv1', 'TLSv1.1'];

/** Reads the `ssl.` keys, which are the same for brokers and clients. Throws ConfigError. */
export function tlsSettings(text: TextOf, side: TlsSide = 'client'): TlsSettings {
  const enabled = listOf(text('ssl.enabled.protocols') ?? versions.join(','));
  const unknown = enabled.find((each) => ![...versions, ...obsoleteVersions].includes(each));
  const allowed = versions.filter((version) => enabled.includes(version));
  if (unknown !== undefined || allowed.length === 0) {
    const found = unknown ?? (enabled.join(', ') || 'nothing');
    throw new ConfigError(`ssl.enabled.protocols has ${found}: only TLSv1.2 and TLSv1.3 are supported`);
  }
  const suites = listOf(text('ssl.cipher.suites') ?? '');
  const crlLocation = text('millrace.ssl.crl.location');
  return {
    side,
    ...(crlLocation && { crlLocation }),
    obsoleteVersions: enabled.filter((each) => obsoleteVersions.includes(each)),
    minVersion: allowed[0]!,
    maxVersion: allowed.at(-1)!,
    ciphers: suites.length === 0 ? null : suites.map(opensslName).join(':'),
    clientCertificates: (text('ssl.client.auth') ?? 'none') as ClientCertificates,
    checksHostNames: (text('ssl.endpoint.identification.algorithm') ?? 'https') !== '',
    ...(text('millrace.ssl.allow.weak.certificates')?.trim().toLowerCase() === 'true' && {
      allowsWeakCertificates: true,
    }),
    keyStore: {
      location: text('ssl.keystore.location'),
      password: text('ssl.keystore.password'),
      key: text('ssl.keystore.key'),
      keyPassword: text('ssl.key.password'),
      certificates: text('ssl.keystore.certificate.chain'),
    },
    trustStore: {
      location: text('ssl.truststore.location'),
      password: text('ssl.truststore.password'),
      key: null,
      keyPassword: null,
      certificates: text('ssl.truststore.certificates'),
    },
  };
}

function listOf(text: string): string[] {
  return text
    .split(',')
    .map((each) => each.trim())
    .filter((each) => each !== '');
}

/** TLS 1.3 cipher suites have the same names in Java and OpenSSL. */
function isTls13Suite(suite: string): boolean {
  return /^TLS_(AES|CHACHA20)_/.test(suite);
}

/**
 * Translates the name of a cipher suite from Java's form, which `ssl.cipher.suites` has, to OpenSSL's:
 * `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256` becomes `ECDHE-RSA-AES128-GCM-SHA256`. Names in OpenSSL's form stay.
 */
function opensslName(suite: string): string {
  const match = /^(?:TLS|SSL)_(.+)_WITH_(.+)$/.exec(suite);
  if (match === null || isTls13Suite(suite)) return suite;
  const [, exchange = '', cipher = ''] = match;
  const words = cipher
    .replace(/^AES_(\d+)_CBC_/, 'AES$1_')
    .replace(/^AES_(\d+)_/, 'AES$1_')
    .replace(/^CHACHA20_POLY1305_SHA256$/, 'CHACHA20_POLY1305');
  return [...(exchange === 'RSA' ? [] : [exchange]), words].join('_').replaceAll('_', '-');
}

/** Browsers rarely have client certificates, so they are requested only if the gateway's own config key is set. */
export function httpsTexts(config: EffectiveBrokerConfig): TextOf {
  const asked = config.fixed.originals.get(`listener.name.${httpListener}.ssl.client.auth`) ?? 'none';
  const text = textsOf(listenerValues(config, httpListener));
  return (key) => (key === 'ssl.client.auth' ? asked : text(key));
}
