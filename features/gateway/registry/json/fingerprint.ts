import { hash } from 'node:crypto';
import { isNumber, numberText } from './numbers.ts';

const shortText = 40;
const known = new WeakMap<object, string>();

/**
 * A fingerprint of a JSON value that ignores key order and number notation. It is short except for strings, so nested
 * values take linear time.
 */
export function fingerprintOf(value: unknown): string {
  if (isNumber(value)) return numberText(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const print =
    known.get(value) ?? hashIfLong(Array.isArray(value) ? fingerprintOfList(value) : fingerprintOfObject(value));
  known.set(value, print);
  return print;
}

function fingerprintOfList(values: readonly unknown[]): string {
  return `[${values.map(fingerprintOf).join()}]`;
}

function fingerprintOfObject(value: object): string {
  const members = Object.entries(value).map(([name, each]) => `${JSON.stringify(name)}:${fingerprintOf(each)}`);
  return `{${members.sort().join()}}`;
}

function hashIfLong(text: string): string {
  return text.length <= shortText ? text : `#${hash('md5', text, 'base64')}`;
}
