/** Messages as Apache Kafka's tools write them in JSON: the fields of their version, in the schema's order. */
import type { FieldShape, MessageShape } from '#engine/protocol/types.ts';
import { doubleText } from './double-text.ts';

type Write = (value: never) => string;

/** Preformatted JSON that replaces a bytes or number field. */
export class JsonText {
  private readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): string {
    return this.text;
  }
}

const compiled = new WeakMap<MessageShape, Map<number, Write>>();

export function messageJson(shape: MessageShape, version: number, message: object): string {
  let versions = compiled.get(shape);
  if (versions === undefined) compiled.set(shape, (versions = new Map()));
  let write = versions.get(version);
  if (write === undefined) versions.set(version, (write = structWriter(shape, shape.fields, version)));
  return write(message as never);
}

/** A string as Jackson writes it: control characters in upper-case hex, everything else as it is. */
function jsonString(text: string): string {
  return hasEscapes.test(text) ? `"${text.replace(escaped, escapeOne)}"` : `"${text}"`;
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is looked for
const hasEscapes = /["\\\u0000-\u001f]/;
const escaped = new RegExp(hasEscapes, 'g');
const shortEscapes: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '\b': '\\b',
  '\t': '\\t',
  '\n': '\\n',
  '\f': '\\f',
  '\r': '\\r',
};

function escapeOne(character: string): string {
  const code = character.charCodeAt(0).toString(16).toUpperCase();
  return shortEscapes[character] ?? `\\u${code.padStart(4, '0')}`;
}

function structWriter(shape: MessageShape, fields: readonly FieldShape[], version: number): Write {
  const known = fields.filter(([, , lowest, highest]) => version >= lowest && version <= highest);
  const writers = known.map(([name, type, , , ...left]) => ({
    name,
    label: `"${name}":`,
    write: typeWriter(shape, type, version),
    isTagged: left.length > 0,
    empty: left[0],
  }));
  return (message: Readonly<Record<string, never>>) => {
    let text = '{';
    for (const { name, label, write, isTagged, empty } of writers) {
      const value = message[name]!;
      if (isTagged && isEmpty(value, empty)) continue;
      if (text.length > 1) text += ',';
      text += label;
      text += value === null ? 'null' : write(value);
    }
    return `${text}}`;
  };
}

function isEmpty(value: unknown, empty: unknown): boolean {
  if (Array.isArray(empty)) return Array.isArray(value) && value.length === 0;
  return typeof empty === 'object' && empty !== null ? isBlank(value) : value === empty;
}

/** True for zero, the empty string, and objects that contain only such values. */
function isBlank(value: unknown): boolean {
  if (typeof value !== 'object') return !value;
  return value !== null && Object.values(value).every(isBlank);
}

function bytesText(bytes: Uint8Array | JsonText): string {
  if (bytes instanceof JsonText) return String(bytes);
  return `"${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64')}"`;
}

function typeWriter(shape: MessageShape, type: string, version: number): Write {
  if (type.startsWith('[]')) {
    const write = typeWriter(shape, type.slice(2), version);
    if (write === String) return (list: readonly unknown[]) => `[${list.join(',')}]`;
    return (list: readonly never[]) => `[${list.map(write).join(',')}]`;
  }
  const struct = shape.structs?.[type];
  if (struct !== undefined) return structWriter(shape, struct, version);
  switch (type) {
    case 'string':
      return jsonString;
    case 'uuid':
      return (uuid: string) => `"${uuid}"`;
    case 'bytes':
    case 'records':
      return bytesText;
    case 'float64':
      return (value: number) => (Number.isFinite(value) ? doubleText(value) : `"${doubleText(value)}"`);
    default:
      return String;
  }
}
