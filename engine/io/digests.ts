import { createHash, createHmac, pbkdf2, randomBytes, timingSafeEqual } from 'node:crypto';
import type { Digests } from '../base/digests.ts';

const bytesOf = { sha256: 32, sha512: 64 } as const;

/** Digests backed by node:crypto. */
export const digests: Digests = {
  hash: (name, bytes) => createHash(name).update(bytes).digest(),
  hmac: (name, key, bytes) => createHmac(name, key).update(bytes).digest(),
  equal: (left, right) => left.length === right.length && timingSafeEqual(left, right),
  randomBytes: (count) => randomBytes(count),
  stretch: (name, password, salt, iterations) =>
    new Promise((resolve, reject) => {
      pbkdf2(password, salt, iterations, bytesOf[name], name, (error, key) => {
        if (error === null) resolve(key);
        else reject(error);
      });
    }),
};
