import { createDecipheriv, hash, pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';
import { countOf, DerError, type Element, elementsOf, octetsOf, oidOf } from './der.ts';
import { decryptRc2 } from './rc2.ts';

/** The decryption of PKCS#12 (RFC 7292, appendix B), PBES2 (RFC 8018) and JCEKS. */

const derive = promisify(pbkdf2);

/** Keytool uses 10,000 iterations and OpenSSL 2,048. Many more would block the thread for seconds. */
const maxIterations = 5_000_000;

interface Cipher {
  readonly name: string;
  readonly keyBytes: number;
}

const oldCiphers: Readonly<Record<string, Cipher>> = {
  '1.2.840.113549.1.12.1.3': { name: 'des-ede3-cbc', keyBytes: 24 },
  '1.2.840.113549.1.12.1.5': { name: 'rc2', keyBytes: 16 },
  '1.2.840.113549.1.12.1.6': { name: 'rc2', keyBytes: 5 },
};

const ciphers: Readonly<Record<string, Cipher>> = {
  '1.2.840.113549.3.7': { name: 'des-ede3-cbc', keyBytes: 24 },
  '2.16.840.1.101.3.4.1.2': { name: 'aes-128-cbc', keyBytes: 16 },
  '2.16.840.1.101.3.4.1.22': { name: 'aes-192-cbc', keyBytes: 24 },
  '2.16.840.1.101.3.4.1.42': { name: 'aes-256-cbc', keyBytes: 32 },
};

const hmacs: Readonly<Record<string, string>> = {
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.8': 'sha224',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
};

const pbes2 = '1.2.840.113549.1.5.13';
const pbkdf2Id = '1.2.840.113549.1.5.12';

/** Reads and bounds-checks the iteration count of a key derivation. Throws DerError. */
export function boundedCount(from: Element | undefined): number {
  const count = countOf(from);
  if (count < 1 || count > maxIterations) throw new DerError(`its password is hashed ${count} times`);
  return count;
}

function lookUpAlgorithm<T>(table: Readonly<Record<string, T>>, id: string): T {
  const found = Object.hasOwn(table, id) ? table[id] : undefined;
  if (found === undefined) throw new DerError(`it is protected by an unknown algorithm, ${id}`);
  return found;
}

/** Sun's PBEWithMD5AndTripleDES, which protects the keys in JCEKS. Null: the password is wrong. Throws DerError. */
export function decryptJceks(
  parameters: Element | undefined,
  encrypted: Uint8Array,
  password: string,
): Uint8Array | null {
  const [saltElement, iterations] = elementsOf(parameters);
  const [salt, count] = [Buffer.from(octetsOf(saltElement)), boundedCount(iterations)];
  if (salt.length !== 8) throw new DerError(`the salt of its key has ${salt.length} bytes`);
  const halves = [salt.subarray(0, 4), salt.subarray(4)] as const;
  if (halves[0].equals(halves[1])) halves[0].reverse();
  const text = Buffer.from(password);
  const derived = Buffer.concat(
    halves.map((half) => {
      let part: Uint8Array = half;
      for (let done = 0; done < count; done++) part = hash('md5', Buffer.concat([part, text]), 'buffer');
      return part;
    }),
  );
  return decipher('des-ede3-cbc', derived.subarray(0, 24), derived.subarray(24), encrypted);
}

/** Decrypts as an AlgorithmIdentifier specifies. Returns null if the password is wrong. Throws DerError. */
export async function decrypt(
  algorithm: Element | undefined,
  encrypted: Uint8Array,
  password: string,
): Promise<Uint8Array | null> {
  const [id, parameters] = elementsOf(algorithm);
  if (oidOf(id) === pbes2) return decryptPbes2(parameters, encrypted, password);
  const { name, keyBytes } = lookUpAlgorithm(oldCiphers, oidOf(id));
  const [salt, iterations] = elementsOf(parameters);
  const count = boundedCount(iterations);
  const key = pkcs12Bytes('sha1', 1, password, octetsOf(salt), count, keyBytes);
  const iv = pkcs12Bytes('sha1', 2, password, octetsOf(salt), count, 8);
  return name === 'rc2' ? decryptRc2(key, iv, encrypted) : decipher(name, key, iv, encrypted);
}

async function decryptPbes2(
  parameters: Element | undefined,
  encrypted: Uint8Array,
  password: string,
): Promise<Uint8Array | null> {
  const [derivation, scheme] = elementsOf(parameters);
  const [schemeId, iv] = elementsOf(scheme);
  const { name, keyBytes } = lookUpAlgorithm(ciphers, oidOf(schemeId));
  const key = await pbkdf2Key(derivation, password, keyBytes);
  return decipher(name, key, octetsOf(iv), encrypted);
}

/** Derives a key as a KeyDerivationFunc specifies. `keyBytes` is the default key length. */
export async function pbkdf2Key(
  derivation: Element | undefined,
  password: string,
  keyBytes: number,
): Promise<Uint8Array> {
  const [id, parameters] = elementsOf(derivation);
  if (oidOf(id) !== pbkdf2Id) throw new DerError(`it is protected by an unknown algorithm, ${oidOf(id)}`);
  const [salt, iterations, ...rest] = elementsOf(parameters);
  const prf = rest.find(({ tag }) => tag === 0x30);
  const hmac = prf === undefined ? 'sha1' : lookUpAlgorithm(hmacs, oidOf(elementsOf(prf)[0]));
  return derive(password, octetsOf(salt), boundedCount(iterations), keyBytes, hmac);
}

function decipher(name: string, key: Uint8Array, iv: Uint8Array, encrypted: Uint8Array): Uint8Array | null {
  try {
    const decipherer = createDecipheriv(name, key, iv);
    return Buffer.concat([decipherer.update(encrypted), decipherer.final()]);
  } catch (error) {
    // Only the padding can show that the password is wrong.
    if ((error as NodeJS.ErrnoException).code?.startsWith('ERR_OSSL_') === true) return null;
    throw error;
  }
}

/** Derives bytes from a password by the method of PKCS#12. `purpose`: 1 for a key, 2 for an IV, 3 for a MAC. */
export function pkcs12Bytes(
  algorithm: 'sha1' | 'sha224' | 'sha256' | 'sha384' | 'sha512',
  purpose: number,
  password: string,
  salt: Uint8Array,
  iterations: number,
  wantedBytes: number,
): Uint8Array {
  const blockBytes = algorithm === 'sha384' || algorithm === 'sha512' ? 128 : 64;
  const text = Buffer.from(`${password}\0`, 'utf16le').swap16();
  const input = Buffer.concat([filled(salt, blockBytes), filled(text, blockBytes)]);
  const parts: Uint8Array[] = [];
  for (let bytes = 0; bytes < wantedBytes; ) {
    let part = hash(algorithm, Buffer.concat([Buffer.alloc(blockBytes, purpose), input]), 'buffer');
    for (let count = 1; count < iterations; count++) part = hash(algorithm, part, 'buffer');
    parts.push(part);
    bytes += part.length;
    addToBlocks(input, filled(part, blockBytes).subarray(0, blockBytes));
  }
  return Buffer.concat(parts).subarray(0, wantedBytes);
}

/** Repeats the bytes to fill whole blocks. */
function filled(bytes: Uint8Array, blockBytes: number): Buffer {
  return Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes.length === 0 ? 0 : bytes);
}

/** Adds a number plus one to each block of the input. */
function addToBlocks(input: Buffer, number: Uint8Array): void {
  const { length } = number;
  for (let start = 0; start < input.length; start += length) {
    let carry = 1;
    for (let at = length - 1; at >= 0; at--) {
      carry += input[start + at]! + number[at]!;
      input[start + at] = carry & 0xff;
      carry >>>= 8;
    }
  }
}
