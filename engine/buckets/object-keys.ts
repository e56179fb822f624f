import { StoreError } from '../base/object-store.ts';

/** S3's limit. */
const maxKeyBytes = 1024;

/** Returns why a key is invalid, or null. A valid key cannot escape its directory. */
export function keyProblem(key: string): string | null {
  if (Buffer.byteLength(key) > maxKeyBytes) return `it is longer than ${maxKeyBytes} bytes`;
  if (/[\p{Cc}\p{Cs}\\]/u.test(key)) return 'it has a backslash or a control character';
  for (const name of key.split('/')) {
    if (name === '') return 'it has an empty name between slashes, or a slash at one end';
    if (name === '.' || name === '..') return `it has the name ${name}`;
  }
  return null;
}

export function checkKey(key: string): void {
  const problem = keyProblem(key);
  if (problem === null) return;
  throw new StoreError('refused', `${JSON.stringify(key.slice(0, 300))} is not a valid object key: ${problem}`);
}

/** A prefix is the beginning of a key. */
export function checkPrefix(prefix: string): void {
  const problem = keyProblem(`${prefix}x`);
  if (problem === null) return;
  throw new StoreError(
    'refused',
    `${JSON.stringify(prefix.slice(0, 300))} is not a valid object key prefix: ${problem}`,
  );
}
