import { writeJson } from '../../http/json-text.ts';
import { isObject } from './node.ts';

/** Serializes a value with sorted keys, preserving number notation. */
export function sortedText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(sortedText).join()}]`;
  if (!isObject(value)) return writeJson(value);
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([name, each]) => `${JSON.stringify(name)}:${sortedText(each)}`).join()}}`;
}
