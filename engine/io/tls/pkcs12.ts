import { createHmac, timingSafeEqual } from 'node:crypto';
import { DerError, type Element, element, elementsOf, octetsOf, oidOf } from './der.ts';
import { boundedCount, decrypt, pbkdf2Key, pkcs12Bytes } from './password-based.ts';
import { WrongPassword } from './store-error.ts';

/** What a PKCS#12 file holds: keys as PKCS#8, certificates as DER. */
export interface Pkcs12Content {
  readonly keys: readonly { readonly id: string; readonly der: Uint8Array }[];
  /** `id`: the id of the key that the certificate belongs to; empty for other certificates. */
  readonly certificates: readonly { readonly id: string; readonly der: Uint8Array }[];
}

const data = '1.2.840.113549.1.7.1';
const encryptedData = '1.2.840.113549.1.7.6';
const bagType = '1.2.840.113549.1.12.10.1.';
const x509Certificate = '1.2.840.113549.1.9.22.1';
const localKeyId = '1.2.840.113549.1.9.21';
const pbmac1 = '1.2.840.113549.1.5.14';

const digests = {
  '1.3.14.3.2.26': 'sha1',
  '2.16.840.1.101.3.4.2.4': 'sha224',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
} as const;

const hmacs: Readonly<Record<string, string>> = {
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
};

interface Bag {
  readonly type: string;
  readonly value: Element;
  readonly id: string;
}

/**
 * Reads a PKCS#12 file (RFC 7292). `password` is null for an unprotected store. `keyPassword` is needed only if the
 * keys have a different password. Throws DerError or WrongPassword.
 */
export async function readPkcs12(
  bytes: Uint8Array,
  password: string | null,
  keyPassword: string | null = password,
): Promise<Pkcs12Content> {
  const [, safe, mac] = elementsOf(element(bytes));
  const content = octetsOf(elementsOf(partOf(safe, data))[0]);
  if (mac !== undefined && password !== null && !(await isAuthentic(mac, content, password))) throw new WrongPassword();
  const keys: { id: string; der: Uint8Array }[] = [];
  const certificates: { id: string; der: Uint8Array }[] = [];
  for (const part of elementsOf(element(content))) {
    for (const { type, value, id } of bagsOf(element(await plaintextOf(part, password)))) {
      if (type === `${bagType}1`) keys.push({ id, der: value.whole });
      else if (type === `${bagType}2`) keys.push({ id, der: await keyOf(value, keyPassword) });
      else if (type === `${bagType}3`) {
        const [kind, certificate] = elementsOf(value);
        if (oidOf(kind) === x509Certificate) certificates.push({ id, der: octetsOf(elementsOf(certificate)[0]) });
      }
    }
  }
  return { keys, certificates };
}

/** The content of a ContentInfo of this type. */
function partOf(info: Element | undefined, type: string): Element {
  const [id, content] = elementsOf(info);
  if (oidOf(id) !== type || content === undefined) throw new DerError('it is signed with a key, not with a password');
  return content;
}

/** The bags of one part of the store, as bytes. */
async function plaintextOf(part: Element, password: string | null): Promise<Uint8Array> {
  const [type, content] = elementsOf(part);
  if (oidOf(type) === data) return octetsOf(elementsOf(content)[0]);
  if (oidOf(type) !== encryptedData) throw new DerError('it is protected by a key, not by a password');
  const [, info] = elementsOf(elementsOf(content)[0]);
  const [, algorithm, encrypted] = elementsOf(info);
  return decryptOrThrow(algorithm, octetsOf(encrypted), password);
}

function keyOf(value: Element, password: string | null): Promise<Uint8Array> {
  const [algorithm, encrypted] = elementsOf(value);
  return decryptOrThrow(algorithm, octetsOf(encrypted), password);
}

async function decryptOrThrow(
  algorithm: Element | undefined,
  encrypted: Uint8Array,
  password: string | null,
): Promise<Uint8Array> {
  const plain = password === null ? null : await decrypt(algorithm, encrypted, password);
  if (plain === null) throw new WrongPassword();
  return plain;
}

function* bagsOf(safe: Element): Generator<Bag> {
  // Bags may be nested. The file size bounds their number.
  const waiting = elementsOf(safe);
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    const [type, content, attributes] = elementsOf(next);
    const [value] = elementsOf(content);
    if (value === undefined) throw new DerError('an entry is empty');
    if (oidOf(type) === `${bagType}6`) waiting.unshift(...elementsOf(value));
    else yield { type: oidOf(type), value, id: idOf(attributes) };
  }
}

function idOf(attributes: Element | undefined): string {
  for (const attribute of attributes === undefined ? [] : elementsOf(attributes)) {
    const [name, values] = elementsOf(attribute);
    if (oidOf(name) === localKeyId) return Buffer.from(octetsOf(elementsOf(values)[0])).toString('hex');
  }
  return '';
}

/** Verifies the store's MAC with this password. */
async function isAuthentic(mac: Element, content: Uint8Array, password: string): Promise<boolean> {
  const [info, salt, iterations] = elementsOf(mac);
  const [algorithm, expected] = elementsOf(info);
  const [id, parameters] = elementsOf(algorithm);
  const digest = octetsOf(expected);
  const { name, key } =
    oidOf(id) === pbmac1
      ? await macKey(parameters, password, digest.length)
      : legacyMacKey(oidOf(id), octetsOf(salt), iterations, password, digest.length);
  const found = createHmac(name, key).update(content).digest();
  return found.length === digest.length && timingSafeEqual(found, digest);
}

/** The MAC of RFC 9579, which newer releases of OpenSSL write. */
async function macKey(
  parameters: Element | undefined,
  password: string,
  keyBytes: number,
): Promise<{ name: string; key: Uint8Array }> {
  const [derivation, scheme] = elementsOf(parameters);
  const name = hmacs[oidOf(elementsOf(scheme)[0])];
  if (name === undefined) throw new DerError('it is signed by an unknown algorithm');
  return { name, key: await pbkdf2Key(derivation, password, keyBytes) };
}

function legacyMacKey(
  id: string,
  salt: Uint8Array,
  iterations: Element | undefined,
  password: string,
  keyBytes: number,
): { name: string; key: Uint8Array } {
  if (!Object.hasOwn(digests, id)) throw new DerError(`it is signed by an unknown algorithm, ${id}`);
  const name = digests[id as keyof typeof digests];
  const count = iterations === undefined ? 1 : boundedCount(iterations);
  return { name, key: pkcs12Bytes(name, 3, password, salt, count, keyBytes) };
}
