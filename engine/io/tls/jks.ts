/** JKS, the key store of Java before version 9, which is still Apache Kafka's default type, and its variant JCEKS. */
import { hash, timingSafeEqual } from 'node:crypto';
import { DerError, element, elementsOf, octetsOf, oidOf } from './der.ts';
import { decryptJceks } from './password-based.ts';
import { WrongPassword } from './store-error.ts';

export const jksMagic = 0xfeedfeed;
export const jceksMagic = 0xcececece;

export interface JksContent {
  /** `chain` holds DER certificates, leaf first. */
  readonly keys: readonly { readonly sealed: Uint8Array; readonly chain: readonly Uint8Array[] }[];
  readonly trusted: readonly Uint8Array[];
}

const entryTag = { key: 1, trusted: 2, secret: 3 } as const;
const digestBytes = 20;
const dateBytes = 8;
/** The format mixes these words into the digest at the file's end. */
const digestWords = Buffer.from('Mighty Aphrodite');
const keyProtector = '1.3.6.1.4.1.42.2.17.1.1';
const jceksKeyProtector = '1.3.6.1.4.1.42.2.19.1';

class FieldReader {
  private readonly bytes: Buffer;
  at = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  take(length: number): Buffer {
    if (length > this.bytes.length - this.at) throw new DerError('it is truncated');
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }

  number(): number {
    return this.take(4).readUInt32BE(0);
  }

  skipText(): void {
    this.take(this.take(2).readUInt16BE(0));
  }
}

/** Without a password, the integrity check is skipped, as in Java. Throws DerError or WrongPassword. */
export function readJks(bytes: Buffer, password: string | null): JksContent {
  const fields = new FieldReader(bytes);
  fields.number();
  const version = fields.number();
  if (version !== 1 && version !== 2) throw new DerError(`it has the unknown version ${version}`);
  const certificate = (): Uint8Array => {
    if (version === 2) fields.skipText();
    return fields.take(fields.number());
  };
  const keys: JksContent['keys'][number][] = [];
  const trusted: Uint8Array[] = [];
  for (let entries = fields.number(); entries > 0; entries--) {
    const tag = fields.number();
    if (tag === entryTag.secret) {
      throw new DerError('it has a secret key, which is a serialized Java object; remove that with keytool -delete');
    }
    if (tag !== entryTag.key && tag !== entryTag.trusted) throw new DerError(`it has an unknown entry ${tag}`);
    fields.skipText();
    fields.take(dateBytes);
    if (tag === entryTag.trusted) {
      trusted.push(certificate());
      continue;
    }
    const sealed = fields.take(fields.number());
    const chain: Uint8Array[] = [];
    for (let left = fields.number(); left > 0; left--) chain.push(certificate());
    keys.push({ sealed, chain });
  }
  if (password !== null) {
    const expected = digest(password, digestWords, bytes.subarray(0, fields.at));
    if (!timingSafeEqual(expected, fields.take(digestBytes))) throw new WrongPassword();
  }
  return { keys, trusted };
}

/** Decrypts a key to PKCS#8. JKS stores a salt, the key XORed with a digest chain, and a checksum. */
export function unsealedKey(sealed: Uint8Array, password: string): Uint8Array {
  const [algorithm, octets] = elementsOf(element(sealed));
  const [idElement, parameters] = elementsOf(algorithm);
  const id = oidOf(idElement);
  if (id === jceksKeyProtector) {
    const key = decryptJceks(parameters, octetsOf(octets), password);
    if (key === null) throw new WrongPassword();
    return key;
  }
  if (id !== keyProtector) throw new DerError(`its key is protected with the unknown algorithm ${id}`);
  const stored = octetsOf(octets);
  if (stored.length <= 2 * digestBytes) throw new DerError('its key is truncated');
  const key = Buffer.from(stored.subarray(digestBytes, -digestBytes));
  let mask = stored.subarray(0, digestBytes);
  for (let at = 0; at < key.length; at++) {
    if (at % digestBytes === 0) mask = digest(password, mask);
    key[at]! ^= mask[at % digestBytes]!;
  }
  if (!timingSafeEqual(digest(password, key), stored.subarray(-digestBytes))) throw new WrongPassword();
  return key;
}

function digest(password: string, ...parts: readonly Uint8Array[]): Uint8Array {
  return hash('sha1', Buffer.concat([Buffer.from(password, 'utf16le').swap16(), ...parts]), 'buffer');
}
