import { sign, X509Certificate } from 'node:crypto';
import { pemText } from '#engine/io/tls/pem.ts';
import { der, integer, oid, sequence } from '#features/common/certificates/der-writer.ts';
import { type BareCertificate, extension, named, time } from './bare-certificates.ts';

export interface ListTerms {
  readonly revoked?: readonly BareCertificate[];
  /** For a delta list: the certificates whose hold has ended. */
  readonly released?: readonly BareCertificate[];
  /** How many further entries the list has. */
  readonly fillerCount?: number;
  /** The minutes until `thisUpdate` and `nextUpdate`, which are negative for the past. */
  readonly startMinutes?: number;
  readonly endMinutes?: number;
  readonly number?: number;
  /** Makes it a delta list. */
  readonly baseNumber?: number;
  readonly extensions?: readonly Uint8Array[];
}

const small = (value: number): Uint8Array => integer(Buffer.from([value]));
const removeFromCrl = sequence(extension('2.5.29.21', der(0x0a, Buffer.from([8]))));

/** A revocation list in DER. The issuer has an elliptic curve key. */
export function revocationList(issuer: BareCertificate, terms: ListTerms = {}): Buffer {
  const { revoked = [], released = [], fillerCount = 0, startMinutes = -60, endMinutes = 7200, number = 1 } = terms;
  const at = (minutes: number): Uint8Array => time(Date.now() + minutes * 60_000);
  const entry = ({ certificate }: BareCertificate, ...more: Uint8Array[]): Uint8Array =>
    sequence(integer(Buffer.from(new X509Certificate(certificate).serialNumber, 'hex')), at(-600), ...more);
  const one = sequence(integer(Buffer.alloc(8, 1)), at(-600));
  const filler = Buffer.alloc(fillerCount * one.length, one);
  for (let index = 0; index < fillerCount; index++) filler.writeUInt32BE(index, index * one.length + 8);
  const entries = [
    filler,
    ...revoked.map((each) => entry(each)),
    ...released.map((each) => entry(each, removeFromCrl)),
  ];
  const extensions = [
    extension('2.5.29.20', small(number)),
    ...(terms.baseNumber === undefined ? [] : [extension('2.5.29.27', small(terms.baseNumber), true)]),
    ...(terms.extensions ?? []),
  ];
  const algorithm = sequence(oid('1.2.840.10045.4.3.2'));
  const content = sequence(
    small(1),
    algorithm,
    named(issuer.name),
    at(startMinutes),
    at(endMinutes),
    ...(entries.some(({ length }) => length > 0) ? [sequence(...entries)] : []),
    der(0xa0, sequence(...extensions)),
  );
  return Buffer.from(sequence(content, algorithm, der(0x03, Buffer.from([0]), sign('sha256', content, issuer.signer))));
}

export function listInPem(list: Buffer): Buffer {
  return Buffer.from(pemText('X509 CRL', list.toString('base64')));
}
