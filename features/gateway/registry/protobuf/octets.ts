/**
 * Protobuf strings can hold invalid UTF-8, such as in a bytes default. Each such byte is represented by a lone
 * surrogate, which valid UTF-8 cannot contain.
 */
const firstSurrogate = 0xdc00;
const lone = /[\udc80-\udcff]/;
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** The character that represents a byte. */
function characterOf(byte: number): string {
  return String.fromCharCode(byte < 0x80 ? byte : firstSurrogate + byte);
}

export function bytesOfText(text: string): Uint8Array {
  if (!lone.test(text)) return Buffer.from(text);
  return Buffer.concat(
    Array.from(text, (character) => {
      const byte = character.charCodeAt(0) - firstSurrogate;
      return character.length === 1 && byte >= 0x80 && byte <= 0xff ? Buffer.of(byte) : Buffer.from(character);
    }),
  );
}

export function textOfBytes(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch {
    return Array.from(bytes, characterOf).join('');
  }
}

const escapes: Readonly<Record<string, string>> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  "'": "\\'",
  '"': '\\"',
};

/** Formats a .proto string literal. */
export function quoted(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what has to be escaped.
  const safe = text.replace(/[\x00-\x1f\\'"]|[\udc80-\udcff]/g, (each, at: number) => {
    const code = each.charCodeAt(0);
    if (code < 0x80) return escapes[each] ?? octal(code);
    const before = text.charCodeAt(at - 1);
    return before >= 0xd800 && before < 0xdc00 ? each : octal(code - firstSurrogate);
  });
  return `"${safe}"`;
}

/** Escapes bytes as in a descriptor's default values. */
export function escapedOctets(text: string): string {
  return Array.from(bytesOfText(text), (byte) => {
    const character = String.fromCharCode(byte);
    if (byte >= 0x7f) return octal(byte);
    return '\n\r\t"\'\\'.includes(character) ? escapes[character]! : byte < 0x20 ? octal(byte) : character;
  }).join('');
}

function octal(byte: number): string {
  return `\\${byte.toString(8).padStart(3, '0')}`;
}

const escaped = /\\(?:([0-7]{1,3})|[xX]([\da-fA-F]{1,2})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|([\s\S]))/g;
const letters: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/** Unescapes the contents of a string literal. */
export function unquoted(text: string): string {
  return text.replace(escaped, (_, octets?: string, hex?: string, short?: string, long?: string, letter = '') => {
    if (octets !== undefined) return characterOf(Number.parseInt(octets, 8) & 0xff);
    if (hex !== undefined) return characterOf(Number.parseInt(hex, 16));
    const code = short ?? long;
    if (code === undefined) return letters[letter] ?? letter;
    const point = Number.parseInt(code, 16);
    return point > 0x10ffff ? '\ufffd' : String.fromCodePoint(point);
  });
}
