/**
 * RC2 in CBC mode (RFC 2268), for reading only: keytool before Java 8u301 and OpenSSL before 3 protect the certificates
 * of their PKCS#12 files with it, and OpenSSL 3 no longer has it.
 */
const pi = Buffer.from(
  'd978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2179a59f587b34f1361456d8d09817d32' +
    'bd8f40eb86b77b0bf09521225c6b4e8254d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626' +
    '6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed708e8eade8052eef784aa72ac354d6a2a' +
    '961ad2715a1549744b9fd05e0418a4ecc2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731' +
    '2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a90d38341bab33ffb0bb480c5fb9b1cd2e' +
    'c5f3db47e5a59c770aa62068fe7fc1ad',
  'hex',
);
const blockBytes = 8;
const shifts = [1, 2, 3, 5] as const;

/** Expands the key to 64 words. The effective key length equals the actual length. */
function expandKey(key: Uint8Array): Uint16Array {
  const bytes = new Uint8Array(128);
  bytes.set(key);
  const { length } = key;
  for (let at = length; at < 128; at++) bytes[at] = pi[(bytes[at - 1]! + bytes[at - length]!) & 0xff]!;
  bytes[128 - length] = pi[bytes[128 - length]!]!;
  for (let at = 127 - length; at >= 0; at--) bytes[at] = pi[bytes[at + 1]! ^ bytes[at + length]!]!;
  return Uint16Array.from({ length: 64 }, (_, word) => bytes[2 * word]! | (bytes[2 * word + 1]! << 8));
}

function decryptBlock(words: Uint16Array, keys: Uint16Array): void {
  for (let round = 15; round >= 0; round--) {
    for (let at = 3; at >= 0; at--) {
      const [before, second, third] = [words[(at + 3) & 3]!, words[(at + 2) & 3]!, words[(at + 1) & 3]!];
      const shift = shifts[at]!;
      const word = words[at]!;
      const turned = (word >>> shift) | (word << (16 - shift));
      words[at] = turned - keys[4 * round + at]! - (before & second) - (~before & third);
    }
    if (round !== 11 && round !== 5) continue;
    for (let at = 3; at >= 0; at--) words[at] = words[at]! - keys[words[(at + 3) & 3]! & 63]!;
  }
}

/** Decrypts whole blocks, and removes the padding. Null if there is no valid padding: the key is wrong. */
export function decryptRc2(key: Uint8Array, iv: Uint8Array, encrypted: Uint8Array): Uint8Array | null {
  if (encrypted.length === 0 || encrypted.length % blockBytes !== 0) return null;
  const keys = expandKey(key);
  const plain = Buffer.alloc(encrypted.length);
  let before = iv;
  for (let at = 0; at < encrypted.length; at += blockBytes) {
    const block = encrypted.subarray(at, at + blockBytes);
    const words = Uint16Array.from({ length: 4 }, (_, word) => block[2 * word]! | (block[2 * word + 1]! << 8));
    decryptBlock(words, keys);
    for (let byte = 0; byte < blockBytes; byte++) {
      plain[at + byte] = ((words[byte >> 1]! >>> (8 * (byte & 1))) & 0xff) ^ before[byte]!;
    }
    before = block;
  }
  const padding = plain[plain.length - 1]!;
  const isPadded = padding >= 1 && padding <= blockBytes && plain.subarray(-padding).every((byte) => byte === padding);
  return isPadded ? plain.subarray(0, plain.length - padding) : null;
}
