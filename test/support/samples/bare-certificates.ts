import { createPublicKey, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import { tags } from '#engine/io/tls/der.ts';
import { pemText } from '#engine/io/tls/pem.ts';
import { der, integer, oid, sequence } from '#features/common/certificates/der-writer.ts';

/** A certificate without key identifiers, as `openssl x509 -req` makes them. */
export interface BareCertificate {
  readonly name: string;
  readonly signer: KeyObject;
  readonly key: string;
  readonly certificate: string;
}

export interface BareTerms {
  /** Absent for a self-signed certificate. */
  readonly issuer?: BareCertificate;
  readonly isAuthority?: boolean;
  /** The certificate whose key this one has too. */
  readonly renews?: BareCertificate;
  /** The days until it expires, which are negative if it has expired. */
  readonly days?: number;
  /** Absent for an elliptic curve key. */
  readonly rsaBits?: number;
  readonly isOnlyForServers?: boolean;
  /** The days until it becomes valid. */
  readonly startDays?: number;
  readonly curve?: string;
  /** The hash of the issuer's signature. */
  readonly hash?: 'sha1' | 'sha256';
  /** How many CAs may follow this one. */
  readonly pathLength?: number;
  readonly extensions?: readonly Uint8Array[];
}

const dayMs = 86_400_000;
const isTrue = der(0x01, Buffer.from([0xff]));
export const named = (name: string) =>
  sequence(der(tags.set, sequence(oid('2.5.4.3'), der(tags.utf8, Buffer.from(name)))));
export const time = (ms: number) =>
  der(0x17, Buffer.from(`${new Date(ms).toISOString().replace(/\D/g, '').slice(2, 14)}Z`));
const algorithms = {
  rsa: { sha1: '1.2.840.113549.1.1.5', sha256: '1.2.840.113549.1.1.11' },
  ec: { sha1: '1.2.840.10045.4.1', sha256: '1.2.840.10045.4.3.2' },
};

export function extension(id: string, value: Uint8Array, isCritical = false): Uint8Array {
  return sequence(oid(id), ...(isCritical ? [isTrue] : []), der(tags.octets, value));
}

export function bareCertificate(name: string, terms: BareTerms = {}): BareCertificate {
  const { issuer, isAuthority = false, days = 365, rsaBits, isOnlyForServers = false } = terms;
  const { startDays = -400, curve = 'P-256', hash = 'sha256', pathLength } = terms;
  const generated =
    rsaBits === undefined
      ? generateKeyPairSync('ec', { namedCurve: curve })
      : generateKeyPairSync('rsa', { modulusLength: rsaBits });
  const privateKey = terms.renews?.signer ?? generated.privateKey;
  const publicKey = createPublicKey(privateKey);
  const signer = issuer?.signer ?? privateKey;
  const algorithm =
    signer.asymmetricKeyType === 'rsa'
      ? sequence(oid(algorithms.rsa[hash]), der(0x05))
      : sequence(oid(algorithms.ec[hash]));
  const depth = pathLength === undefined ? [] : [der(0x02, Buffer.from([pathLength]))];
  const extensions = [
    extension('2.5.29.19', isAuthority ? sequence(isTrue, ...depth) : sequence()),
    ...(isOnlyForServers ? [extension('2.5.29.37', sequence(oid('1.3.6.1.5.5.7.3.1')))] : []),
    ...(terms.extensions ?? []),
  ];
  const content = sequence(
    der(0xa0, integer(Buffer.from([2]))),
    integer(randomBytes(16).fill(1, 0, 1)),
    algorithm,
    named(issuer?.name ?? name),
    sequence(time(Date.now() + startDays * dayMs), time(Date.now() + days * dayMs)),
    named(name),
    publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(...extensions)),
  );
  const whole = sequence(content, algorithm, der(0x03, Buffer.from([0]), sign(hash, content, signer)));
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  return { name, signer: privateKey, key, certificate: pemText('CERTIFICATE', Buffer.from(whole).toString('base64')) };
}
