import { hasLineContinuation, parseProperties } from '#engine/metadata/config/properties.ts';

/** Escapes a value of a properties file. The result is ASCII, which Java and Millrace decode alike. */
function propertyValueText(value: string): string {
  return value
    .replace(/\\|^ /g, '\\$&')
    .replace(/[^ -~\n]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .replaceAll('\n', '\\n');
}

export function propertyLines(entries: Readonly<Record<string, string | number>>): string[] {
  return Object.entries(entries).map(([key, value]) => `${key}=${propertyValueText(String(value))}`);
}

/** New values by key. Null removes a property. */
export type PropertyEdits = Readonly<Record<string, string | null>>;

/** Replaces properties where they are, appends new ones, and keeps all other lines. Throws PropertiesError. */
export function editProperties(text: string, edits: PropertyEdits): string {
  const pending = new Map(Object.entries(edits));
  const take = (key: string): string => {
    const value = pending.get(key) ?? null;
    pending.delete(key);
    return value === null
      ? ''
      : `${propertyValueText(key).replace(/(?<!^\\) |[=:#!]/g, '\\$&')}=${propertyValueText(value)}\n`;
  };
  const kept = entryTexts(text).map((entry) => {
    const [key] = parseProperties(entry).keys();
    return key !== undefined && Object.hasOwn(edits, key) ? take(key) : entry;
  });
  return [...kept, ...[...pending.keys()].map(take)].join('');
}

/** Splits a file into comments, blank lines, and entries with their continuations. Each ends with a line break. */
function entryTexts(text: string): string[] {
  const entries: string[] = [];
  let entry = '';
  for (const [, line, end] of text.matchAll(/(?!$)([^\r\n]*)(\r\n|\r|\n|$)/g)) {
    const isComment = entry === '' && /^[ \t\f]*[#!]/.test(line);
    entry += line + (end || '\n');
    if (!isComment && hasLineContinuation(line)) continue;
    entries.push(entry);
    entry = '';
  }
  return entry === '' ? entries : [...entries, `${entry}\n`];
}
