import { hash } from 'node:crypto';
import { isNumber, numberText } from './numbers.ts';

const shortText = 40;
const known = new WeakMap<object, string>();

/**
 * A fingerprint of a JSON value that ignores key order and number notation. It is short except for strings, so nested
 * values take linear time.
 */
export function printOf(value: unknown): string {
  if (isNumber(value)) return numberText(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const print = known.get(value) ?? short(Array.isArray(value) ? printOfList(value) : printOfObject(value));
  known.set(value, print);
  return print;
}

function printOfList(values: readonly unknown[]): string {
  return `[${values.map(printOf).join()}]`;
}

function printOfObject(value: object): string {
  const members = Object.entries(value).map(([name, each]) => `${JSON.stringify(name)}:${printOf(each)}`);
  return `{${members.sort().join()}}`;
}

function short(text: string): string {
  return text.length <= shortText ? text : `#${hash('md5', text, 'base64')}`;
}
