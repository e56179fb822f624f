/**
 * Java's .properties format: comments (`#`, `!`), `key=value`, `key: value` and `key value`, backslash line
 * continuations, and the escapes `\t \n \r \f \uXXXX`. Any other escaped character is a literal.
 */
import { isUndecodable, notUtf8 } from '../../base/undecodable.ts';

/** Limits for a properties file. A larger file is rejected before it is fully parsed. */
export const propertiesLimits = { characters: 4 * 1024 * 1024, entries: 10_000 } as const;

export class PropertiesError extends Error {
  override readonly name = 'PropertiesError';
}

/** Returns the entries in file order. For a duplicate key, the last value wins. Throws PropertiesError. */
export function parseProperties(text: string): Map<string, string> {
  if (text.length > propertiesLimits.characters) {
    throw new PropertiesError(`more than ${propertiesLimits.characters} characters`);
  }
  const entries = new Map<string, string>();
  for (const line of logicalLines(text)) {
    const [key, value] = splitEntry(line);
    if (isUndecodable(line))
      throw new PropertiesError(`${isUndecodable(key) ? 'a key' : `the value of ${key}`} ${notUtf8}`);
    entries.delete(key);
    entries.set(key, value);
    if (entries.size > propertiesLimits.entries)
      throw new PropertiesError(`more than ${propertiesLimits.entries} entries`);
  }
  return entries;
}

/** Lines with their continuations joined, without comments, blank lines and leading blanks. */
function* logicalLines(text: string): Generator<string> {
  let joined = '';
  for (const line of text.split(/\r\n|\r|\n/)) {
    const stripped = line.replace(/^[ \t\f]+/, '');
    if (joined === '' && (stripped === '' || stripped[0] === '#' || stripped[0] === '!')) continue;
    joined += stripped;
    if (hasLineContinuation(stripped)) {
      joined = joined.slice(0, -1);
    } else {
      yield joined;
      joined = '';
    }
  }
  if (joined !== '') yield joined;
}

/** Whether a line ends in a backslash that is not itself escaped. */
export function hasLineContinuation(line: string): boolean {
  let count = 0;
  while (count < line.length && line[line.length - 1 - count] === '\\') count++;
  return count % 2 === 1;
}

function splitEntry(line: string): [string, string] {
  let end = 0;
  while (end < line.length && !' \t\f=:'.includes(line[end])) end += line[end] === '\\' ? 2 : 1;
  end = Math.min(end, line.length);
  let start = end;
  while (start < line.length && ' \t\f'.includes(line[start])) start++;
  if (start < line.length && '=:'.includes(line[start])) start++;
  while (start < line.length && ' \t\f'.includes(line[start])) start++;
  return [unescapeJava(line.slice(0, end)), unescapeJava(line.slice(start))];
}

function unescapeJava(text: string): string {
  if (!text.includes('\\')) return text;
  let out = '';
  for (let at = 0; at < text.length; at++) {
    if (text[at] !== '\\') {
      out += text[at];
      continue;
    }
    at++;
    const escaped = text[at];
    if (escaped === 'u') {
      const digits = text.slice(at + 1, at + 5);
      if (!/^[0-9a-fA-F]{4}$/.test(digits)) throw new PropertiesError('Malformed \\uxxxx encoding.');
      out += String.fromCharCode(Number.parseInt(digits, 16));
      at += 4;
    } else if (escaped !== undefined) {
      out += escapes[escaped] ?? escaped;
    }
  }
  return out;
}

const escapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

/** Reads one `--override key=value` argument. Throws PropertiesError. */
export function parseOverride(argument: string): [string, string] {
  const at = argument.indexOf('=');
  if (at <= 0) throw new PropertiesError(`an override must be key=value, not ${argument}`);
  return [argument.slice(0, at).trim(), argument.slice(at + 1)];
}
