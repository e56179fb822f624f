/** ASN.1 in DER, and the parts of BER that occur in key stores of other programs. */

/** Malformed or unexpected file content. */
export class DerError extends Error {
  override readonly name = 'DerError';
}

export interface Element {
  /** The identifier byte: class, constructed or primitive, and number. */
  readonly tag: number;
  readonly content: Uint8Array;
  /** The element with its identifier and length. */
  readonly whole: Uint8Array;
}

export const tags = {
  integer: 0x02,
  octets: 0x04,
  null: 0x05,
  oid: 0x06,
  utf8: 0x0c,
  numeric: 0x12,
  printable: 0x13,
  teletex: 0x14,
  ia5: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  universal: 0x1c,
  bmp: 0x1e,
  sequence: 0x30,
  set: 0x31,
} as const;

const isConstructed = 0x20;
/** The maximum nesting of indefinite-length elements, far above that of any real file. */
const maxNested = 32;

/** The first element of the bytes. Throws DerError. */
export function element(bytes: Uint8Array, at = 0, depth = 0): Element {
  const tag = bytes[at];
  const first = bytes[at + 1];
  if (tag === undefined || first === undefined) throw new DerError('it is truncated');
  if ((tag & 0x1f) === 0x1f) throw new DerError(`it has an unknown element ${tag}`);
  if (first === 0x80) return indefiniteElement(bytes, at, depth);
  let start = at + 2;
  let length = first;
  if (first > 0x80) {
    const sizeBytes = first & 0x7f;
    if (sizeBytes > 4) throw new DerError('an element is too long');
    length = 0;
    for (; start < at + 2 + sizeBytes; start++) length = length * 256 + (bytes[start] ?? 0);
  }
  const end = start + length;
  if (end > bytes.length) throw new DerError('it is truncated');
  return { tag, content: bytes.subarray(start, end), whole: bytes.subarray(at, end) };
}

/** Parses an indefinite-length element, whose children are terminated by two zero bytes. */
function indefiniteElement(bytes: Uint8Array, at: number, depth: number): Element {
  if (depth >= maxNested) throw new DerError('its elements are nested too deeply');
  let end = at + 2;
  while (bytes[end] !== 0 || bytes[end + 1] !== 0) end += element(bytes, end, depth + 1).whole.length;
  return { tag: bytes[at]!, content: bytes.subarray(at + 2, end), whole: bytes.subarray(at, end + 2) };
}

/** The children of a constructed element. Throws DerError. */
export function elementsOf(parent: Element | undefined, maxCount = Number.POSITIVE_INFINITY): Element[] {
  if (parent === undefined) throw new DerError('an element is missing');
  const found: Element[] = [];
  for (let at = 0; at < parent.content.length; ) {
    if (found.length === maxCount) throw new DerError('an element has too many parts');
    const next = element(parent.content, at);
    found.push(next);
    at += next.whole.length;
  }
  return found;
}

/** The bytes of an OCTET STRING, which BER may split into chunks. Its tag may be context-specific. */
export function octetsOf(from: Element | undefined): Uint8Array {
  if (from === undefined) throw new DerError('an element is missing');
  return (from.tag & isConstructed) === 0 ? from.content : Buffer.concat(elementsOf(from).map(octetsOf));
}

/** Reads a non-negative INTEGER, such as an iteration count. */
export function countOf(from: Element | undefined): number {
  if (from?.tag !== tags.integer || from.content.length > 6) throw new DerError('a number is missing');
  return from.content.reduce((sum, byte) => sum * 256 + byte, 0);
}

/** An object identifier as `1.2.840.113549`. */
export function oidOf(from: Element | undefined): string {
  if (from?.tag !== tags.oid) throw new DerError('an identifier is missing');
  const arcs: bigint[] = [];
  let arc = 0n;
  for (const byte of from.content) {
    arc = (arc << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    arcs.push(arc);
    arc = 0n;
  }
  const [both = 0n, ...rest] = arcs;
  const first = both < 80n ? both / 40n : 2n;
  return [first, both - first * 40n, ...rest].join('.');
}
