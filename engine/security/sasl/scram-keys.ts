/** The keys of SCRAM (RFC 5802). */
import type { Digests } from '../../base/digests.ts';
import { utf8 } from '../../protocol/utf8-bytes.ts';
import type { ScramMechanism } from './mechanisms.ts';

/** What a server stores for a password: enough to verify a client, but not enough to authenticate as it. */
export interface ScramCredential {
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
  readonly iterations: number;
}

const clientKeyText = utf8('Client Key');
const serverKeyText = utf8('Server Key');

export function clientKey(digests: Digests, { digest }: ScramMechanism, saltedPassword: Uint8Array): Uint8Array {
  return digests.hmac(digest, saltedPassword, clientKeyText);
}

export function serverKey(digests: Digests, { digest }: ScramMechanism, saltedPassword: Uint8Array): Uint8Array {
  return digests.hmac(digest, saltedPassword, serverKeyText);
}

export interface SaltedPassword {
  readonly salt: Uint8Array;
  readonly saltedPassword: Uint8Array;
  readonly iterations: number;
}

export function scramCredential(
  digests: Digests,
  mechanism: ScramMechanism,
  { salt, saltedPassword, iterations }: SaltedPassword,
): ScramCredential {
  return {
    salt,
    iterations,
    storedKey: digests.hash(mechanism.digest, clientKey(digests, mechanism, saltedPassword)),
    serverKey: serverKey(digests, mechanism, saltedPassword),
  };
}

const saltBytes = 26;

/** Salts a password. As in Apache Kafka, its UTF-8 bytes are used without normalisation. */
export async function saltPassword(
  digests: Digests,
  { digest }: ScramMechanism,
  password: string,
  iterations: number,
  salt: Uint8Array = digests.randomBytes(saltBytes),
): Promise<SaltedPassword> {
  const saltedPassword = await digests.stretch(digest, utf8(password), salt, iterations);
  return { salt, saltedPassword, iterations };
}

export function xor(left: Uint8Array, right: Uint8Array): Uint8Array {
  return left.map((byte, index) => byte ^ right[index]!);
}
