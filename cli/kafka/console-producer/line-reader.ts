/**
 * Parses lines into records, using the properties of Apache Kafka's LineMessageReader. Lines are latin1: see
 * LineSplitter.
 */
import type { ProducerRecord } from '#client/producer.ts';
import { isTrue } from '#engine/metadata/config/types.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { PropertyValues } from '../../kit/property-values.ts';

export interface LineFormat {
  readonly parsesKey: boolean;
  readonly parsesHeaders: boolean;
  /** Whether a line with a missing separator is accepted. */
  readonly ignoresErrors: boolean;
  readonly keySeparator: string;
  readonly headersDelimiter: string;
  /** Between two headers: a regular expression, as with Apache Kafka. */
  readonly headersSeparator: RegExp;
  readonly headerKeySeparator: string;
  readonly nullMarker: string | null;
}

type Header = NonNullable<ProducerRecord['headers']>[number];

const latin1 = (text: string): string => Buffer.from(text).toString('latin1');
const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');

/** Throws CommandError for ambiguous separators. */
export function lineFormat(properties: PropertyValues): LineFormat {
  const isOn = (key: string): boolean => isTrue(properties.get(key));
  const separators = {
    'key.separator': properties.get('key.separator') ?? '\t',
    'headers.delimiter': properties.get('headers.delimiter') ?? '\t',
    'headers.separator': properties.get('headers.separator') ?? ',',
    'headers.key.separator': properties.get('headers.key.separator') ?? ':',
    'null.marker': properties.get('null.marker'),
  };
  for (const [one, other] of distinct) {
    if (separators[one] === separators[other]) throw new CommandError(`${one} and ${other} may not be equal`);
  }
  const nullMarker = separators['null.marker'];
  return {
    parsesKey: isOn('parse.key'),
    parsesHeaders: isOn('parse.headers'),
    ignoresErrors: isOn('ignore.error'),
    keySeparator: latin1(separators['key.separator']),
    headersDelimiter: latin1(separators['headers.delimiter']),
    headersSeparator: separatorRegex(separators['headers.separator']),
    headerKeySeparator: latin1(separators['headers.key.separator']),
    nullMarker: nullMarker === undefined ? null : latin1(nullMarker),
  };
}

const distinct = [
  ['headers.delimiter', 'headers.separator'],
  ['headers.delimiter', 'headers.key.separator'],
  ['headers.separator', 'headers.key.separator'],
  ['null.marker', 'key.separator'],
  ['null.marker', 'headers.separator'],
  ['null.marker', 'headers.delimiter'],
  ['null.marker', 'headers.key.separator'],
] as const;

function separatorRegex(separator: string): RegExp {
  try {
    return new RegExp(latin1(separator));
  } catch (error) {
    throw new CommandError(`headers.separator: ${(error as Error).message}`);
  }
}

/** Throws CommandError for a line that lacks a separator. */
export function recordOf(topic: string, line: string, lineNumber: number, format: LineFormat): ProducerRecord {
  const { parsesKey, parsesHeaders, nullMarker } = format;
  let at = 0;
  const takeField = (separator: string, name: string): string | null => {
    const end = line.indexOf(separator, at);
    if (end < 0) {
      if (format.ignoresErrors) return null;
      throw new CommandError(`No ${name} found on line number ${lineNumber}: '${bytesOf(line)}'`);
    }
    const part = line.slice(at, end);
    at = end + separator.length;
    return part;
  };
  const headers = parsesHeaders ? takeField(format.headersDelimiter, 'headers delimiter') : null;
  const key = parsesKey ? takeField(format.keySeparator, 'key separator') : null;
  const value = at === 0 ? line : line.slice(at);
  return {
    topic,
    key: key === null || key === nullMarker ? null : bytesOf(key),
    value: value === nullMarker ? null : bytesOf(value),
    ...(headers === null || headers === nullMarker ? {} : { headers: headersOf(headers, lineNumber, format) }),
  };
}

function headersOf(text: string, lineNumber: number, format: LineFormat): Header[] {
  const { headersSeparator, headerKeySeparator, nullMarker, ignoresErrors } = format;
  const pairs = text.split(headersSeparator);
  // Java's split drops trailing empty strings, unless there is nothing else.
  while (pairs.length > 1 && pairs.at(-1) === '') pairs.pop();
  return pairs.map((pair) => {
    const at = pair.indexOf(headerKeySeparator);
    if (at < 0) {
      if (ignoresErrors) return { key: bytesOf(pair).toString(), value: null };
      throw new CommandError(`No header key separator found in pair '${bytesOf(pair)}' on line number ${lineNumber}`);
    }
    const key = pair.slice(0, at);
    if (key === nullMarker) {
      throw new CommandError(
        `Header keys should not be equal to the null marker '${bytesOf(key)}' as they can't be null`,
      );
    }
    const value = pair.slice(at + headerKeySeparator.length);
    return { key: bytesOf(key).toString(), value: value === nullMarker ? null : bytesOf(value) };
  });
}
