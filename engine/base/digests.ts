export type DigestName = 'sha256' | 'sha512';

/** The parts of a platform's crypto library that authentication uses. */
export interface Digests {
  hash(name: DigestName, bytes: Uint8Array): Uint8Array;
  hmac(name: DigestName, key: Uint8Array, bytes: Uint8Array): Uint8Array;
  /** Compares in constant time. Arrays of different lengths are never equal. */
  equal(left: Uint8Array, right: Uint8Array): boolean;
  randomBytes(count: number): Uint8Array;
  /** PBKDF2, with a result as long as the digest. It is costly by design and runs on another thread. */
  stretch(name: DigestName, password: Uint8Array, salt: Uint8Array, iterations: number): Promise<Uint8Array>;
}
