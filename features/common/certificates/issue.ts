import {
  createHash,
  createPrivateKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto';
import { addressBytes } from '#engine/base/host-address.ts';
import { element, elementsOf, oidOf, tags } from '#engine/io/tls/der.ts';
import { subjectElement } from '#engine/io/tls/distinguished-name.ts';
import { pemText } from '#engine/io/tls/pem.ts';
import { CommandError } from '../command-error.ts';
import { der, integer, oid, sequence } from './der-writer.ts';

/** A private key with its certificate, both in PEM. */
export interface Credentials {
  readonly key: string;
  readonly certificate: string;
}

const days = { authority: 3650, others: 825 } as const;
const dayMs = 86_400_000;
/** Certificates are backdated by a day to tolerate clock skew. */
const earlierMs = dayMs;
/** The signature algorithms with SHA-256, by the type of the CA's key. */
const algorithms = new Map([
  ['ec', sequence(oid('1.2.840.10045.4.3.2'))],
  ['rsa', sequence(oid('1.2.840.113549.1.1.11'), der(tags.null))],
]);
const bitString = 0x03;
const boolean = 0x01;
const utcTime = 0x17;
const isTrue = der(boolean, Buffer.from([0xff]));
const serverAndClient = sequence(oid('1.3.6.1.5.5.7.3.1'), oid('1.3.6.1.5.5.7.3.2'));

export function signsWith({ asymmetricKeyType }: KeyObject): boolean {
  return algorithms.has(asymmetricKeyType ?? '');
}

/** Creates a self-signed certificate authority. */
export function makeAuthority(name: string): Credentials {
  const keys = newKeys();
  return issue(
    { subject: name, issuer: commonName(name), keys, signer: keys.privateKey, days: days.authority },
    (id) => [
      extension('2.5.29.19', true, sequence(isTrue)),
      extension('2.5.29.15', true, der(bitString, Buffer.from([1, 0x06]))),
      extension('2.5.29.14', false, der(tags.octets, id)),
    ],
  );
}

/**
 * Issues a certificate for a node or a client, valid for both ends of a connection.
 *
 * @param hosts names and addresses at which clients reach the node.
 */
export function makeCertificate(authority: Credentials, subject: string, hosts: readonly string[] = []): Credentials {
  const { certificate, key } = authority;
  const { raw } = new X509Certificate(certificate);
  const issuer = subjectElement(raw).whole;
  // The key ID distinguishes CAs with the same name.
  const signerId = subjectKeyIdOf(raw);
  const ofSigner = signerId === null ? [] : [extension('2.5.29.35', false, sequence(der(0x80, signerId)))];
  const signer = createPrivateKey(key);
  const keys = newKeys();
  const names = hosts.map((host) => {
    const address = addressBytes(host);
    return address === null ? der(0x82, Buffer.from(host, 'latin1')) : der(0x87, address);
  });
  return issue({ subject, issuer, keys, signer, days: days.others }, (id) => [
    extension('2.5.29.15', true, der(bitString, Buffer.from([7, 0x80]))),
    extension('2.5.29.37', false, serverAndClient),
    extension('2.5.29.14', false, der(tags.octets, id)),
    ...ofSigner,
    ...(names.length === 0 ? [] : [extension('2.5.29.17', false, sequence(...names))]),
  ]);
}

interface Keys {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

/** An elliptic curve handshake costs a node a tenth as much as an RSA handshake. */
function newKeys(): Keys {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' });
}

interface CertificateSpec {
  readonly subject: string;
  readonly issuer: Uint8Array;
  readonly keys: Keys;
  readonly signer: KeyObject;
  readonly days: number;
}

function issue(
  { subject, issuer, keys, signer, days: count }: CertificateSpec,
  extensionsOf: (keyId: Uint8Array) => readonly Uint8Array[],
): Credentials {
  const now = Date.now();
  const algorithm = algorithms.get(signer.asymmetricKeyType ?? '');
  if (algorithm === undefined) throw new CommandError(`A CA needs an RSA or EC key, not ${signer.asymmetricKeyType}`);
  const publicKey = keys.publicKey.export({ type: 'spki', format: 'der' });
  const content = sequence(
    der(0xa0, integer(Buffer.from([2]))),
    integer(randomBytes(16).fill(1, 0, 1)),
    algorithm,
    issuer,
    sequence(time(now - earlierMs), time(now + count * dayMs)),
    commonName(subject),
    publicKey,
    der(0xa3, sequence(...extensionsOf(keyIdOf(keys.publicKey)))),
  );
  const signature = sign('sha256', content, signer);
  const certificate = sequence(content, algorithm, der(bitString, Buffer.from([0]), signature));
  return {
    key: keys.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    certificate: pemText('CERTIFICATE', Buffer.from(certificate).toString('base64')),
  };
}

/** Tools derive this ID in different ways, so it is read from the certificate. Null if it has none. */
function subjectKeyIdOf(certificate: Uint8Array): Uint8Array | null {
  const [body] = elementsOf(element(certificate));
  const extensions = elementsOf(body).find(({ tag }) => tag === 0xa3);
  if (extensions === undefined) return null;
  const all = elementsOf(elementsOf(extensions)[0]).map((each) => elementsOf(each));
  const value = all.find(([id]) => oidOf(id) === '2.5.29.14')?.at(-1);
  return value === undefined ? null : element(value.content).content;
}

function keyIdOf(publicKey: KeyObject): Buffer {
  return createHash('sha1')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest();
}

function commonName(name: string): Uint8Array {
  return sequence(der(tags.set, sequence(oid('2.5.4.3'), der(tags.utf8, Buffer.from(name)))));
}

function extension(id: string, isCritical: boolean, value: Uint8Array): Uint8Array {
  return sequence(oid(id), ...(isCritical ? [isTrue] : []), der(tags.octets, value));
}

/** This format is valid for years until 2049. */
function time(ms: number): Uint8Array {
  const digits = new Date(ms).toISOString().replace(/\D/g, '').slice(2, 14);
  return der(utcTime, Buffer.from(`${digits}Z`));
}
