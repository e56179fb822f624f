/** Parses a file of certificate revocation lists (RFC 5280, section 5). The lists' entries are left to OpenSSL. */
import { DerError, type Element, element, elementsOf, oidOf, tags } from './der.ts';
import { nameText } from './distinguished-name.ts';

export interface ParsedList {
  readonly der: Uint8Array;
  readonly issuer: string;
  readonly thisUpdateMs: number;
  /** Null if the list never expires. */
  readonly nextUpdateMs: number | null;
  /** The issuer and the distribution point. Lists with the same scope cover the same certificates. */
  readonly scope: string;
  readonly number: bigint | null;
  /** For a delta list: the number of the complete list that it extends. */
  readonly baseNumber: bigint | null;
  /** Why OpenSSL does not use the list. */
  readonly defect: string | null;
  readonly signed: { readonly bytes: Uint8Array; readonly algorithm: string; readonly signature: Uint8Array };
}

export interface RevocationFile {
  readonly lists: readonly ParsedList[];
  /** The labels of PEM blocks that are no lists. */
  readonly otherLabels: readonly string[];
  /** Where the first bytes begin that are neither a list nor text; null if there are none. */
  readonly damagedAt: number | null;
}

const maxLists = 10_000;
const label = 'X509 CRL';
const begin = '-----BEGIN ';
const extensionIds = {
  number: '2.5.29.20',
  delta: '2.5.29.27',
  distributionPoint: '2.5.29.28',
  authorityKey: '2.5.29.35',
} as const;
/** The fields `onlySomeReasons` and `indirectCRL` of a distribution point. */
const scopeTags = { someReasons: 0x83, indirect: 0x84 } as const;
/** Control characters other than white space do not occur in the comments around PEM blocks. */
const binary = /[^\t-\r -\xff]/;

/** The lists may be in DER or PEM, in any order. Throws DerError if there is none, or one in PEM is malformed. */
export function parseRevocationFile(content: Uint8Array): RevocationFile {
  const bytes = withoutUtf16(Buffer.from(content.buffer, content.byteOffset, content.length));
  const lists: ParsedList[] = [];
  const otherLabels = new Set<string>();
  let damagedAt: number | null = null;
  for (let at = 0, count = 0; at < bytes.length; count++) {
    if (count > maxLists) throw new DerError(`it has more than ${maxLists} parts`);
    const list = listAt(bytes, at);
    if (list !== null) {
      lists.push(list);
      at = afterLineBreaks(bytes, at + list.der.length);
      continue;
    }
    const found = bytes.indexOf(begin, at);
    const start = found < 0 ? bytes.length : found;
    if (!isComment(bytes.toString('latin1', at, start))) damagedAt ??= at;
    if (found < 0) break;
    const block = blockAt(bytes, start);
    if (block.label !== label) otherLabels.add(block.label);
    else if (block.base64 === null) throw new DerError('a list in PEM is incomplete');
    else lists.push(parseList(element(Buffer.from(block.base64, 'base64'))));
    if (block.base64 === null) damagedAt ??= start;
    at = block.end;
  }
  if (lists.length === 0) throw new DerError('it has no whole list in PEM or DER');
  return { lists, otherLabels: [...otherLabels], damagedAt };
}

/** Whether the bytes between lists are text, and not the rest of a list or its first few bytes in PEM or DER. */
function isComment(text: string): boolean {
  const isStartOfList = /(^|\n)-{1,5}(B[A-Z]*)?$/.test(text.slice(-12)) || /^0([\x81-\x84]|$)/.test(text);
  return !isStartOfList && !binary.test(text) && !text.includes('-----END');
}

/** Windows PowerShell writes redirected text in UTF-16. */
function withoutUtf16(bytes: Buffer): Buffer {
  return bytes[0] === 0xff && bytes[1] === 0xfe ? Buffer.from(bytes.toString('utf16le', 2)) : bytes;
}

/** Null unless a whole list in DER begins here. The caller reports binary bytes that are anything else. */
function listAt(bytes: Buffer, at: number): ParsedList | null {
  if (bytes[at] !== tags.sequence) return null;
  try {
    return parseList(element(bytes, at));
  } catch (error) {
    if (error instanceof DerError) return null;
    throw error;
  }
}

/** `base64` is null if the block does not end before the next one begins. */
function blockAt(bytes: Buffer, start: number): { label: string; base64: string | null; end: number } {
  const from = start + begin.length;
  const [first = '', name = ''] = /^([A-Z0-9 #]*)(?:-----)?/.exec(bytes.toString('latin1', from, from + 64))!;
  const last = `-----END ${name}-----`;
  const next = bytes.indexOf(begin, from);
  const limit = next < 0 ? bytes.length : next;
  const stop = bytes.subarray(0, limit).indexOf(last, from + first.length);
  if (stop < 0) return { label: name, base64: null, end: limit };
  const end = afterLineBreaks(bytes, stop + last.length);
  return { label: name, base64: bytes.toString('latin1', from + first.length, stop), end };
}

function afterLineBreaks(bytes: Buffer, from: number): number {
  let at = from;
  while (bytes[at] === 0x0a || bytes[at] === 0x0d) at++;
  return at;
}

function parseList(whole: Element): ParsedList {
  const [body, algorithm, signature] = fieldsOf(whole);
  const fields = fieldsOf(body);
  // The version may be missing. The signature's algorithm, the issuer, thisUpdate and nextUpdate follow.
  const [, name, thisUpdate, nextUpdate] = fields.slice(fields[0]?.tag === tags.integer ? 1 : 0);
  if (name === undefined || signature === undefined || !isTime(thisUpdate)) throw new DerError('a list lacks a field');
  const last = fields.at(-1)!;
  const extensions = (last.tag === 0xa0 ? fieldsOf(element(last.content)) : []).map((each) => {
    const parts = fieldsOf(each);
    return { id: idOf(parts[0]), isCritical: parts.length > 2 && parts[1].content[0] !== 0, value: parts.at(-1) };
  });
  const extensionValue = (id: string): Element | undefined => {
    const found = extensions.find((each) => each.id === id);
    return found && element(found.value!.content);
  };
  const point = extensionValue(extensionIds.distributionPoint);
  const known: readonly string[] = [extensionIds.delta, extensionIds.distributionPoint, extensionIds.authorityKey];
  const unknown = extensions.find(({ id, isCritical }) => isCritical && !known.includes(id));
  const issuer = issuerOf(name);
  return {
    der: whole.whole,
    issuer,
    thisUpdateMs: timeOf(thisUpdate),
    nextUpdateMs: isTime(nextUpdate) ? timeOf(nextUpdate) : null,
    scope: [issuer, hexOf(point), hexOf(extensionValue(extensionIds.authorityKey))].join(' '),
    number: numberOf(extensionValue(extensionIds.number)),
    baseNumber: numberOf(extensionValue(extensionIds.delta)),
    defect: unknown === undefined ? scopeDefect(point) : `has the unknown critical extension ${unknown.id}`,
    signed: { bytes: body.whole, algorithm: idOf(fieldsOf(algorithm)[0]), signature: signature.content.subarray(1) },
  };
}

/** Only the entries of a list are long. The limit keeps a malformed file from becoming millions of objects. */
function fieldsOf(parent: Element | undefined): Element[] {
  return elementsOf(parent, 64);
}

/** Decoding an identifier takes quadratic time. */
function idOf(from: Element | undefined): string {
  if (from !== undefined && from.content.length > 256) throw new DerError('an identifier is too long');
  return oidOf(from);
}

function issuerOf(name: Element): string {
  if (name.content.length > 8192) throw new DerError('the name of an issuer is too long');
  return nameText(name);
}

function scopeDefect(point: Element | undefined): string | null {
  const fields = point === undefined ? [] : fieldsOf(point);
  if (fields.some(({ tag }) => tag === scopeTags.someReasons)) return 'covers only some reasons for a revocation';
  return fields.some(({ tag, content }) => tag === scopeTags.indirect && content[0] !== 0) ? 'is indirect' : null;
}

const hexOf = (from: Element | undefined): string => Buffer.from(from?.content.subarray(0, 1024) ?? []).toString('hex');
const numberOf = (from: Element | undefined): bigint | null =>
  from === undefined ? null : BigInt(`0x0${hexOf(from)}`);

function isTime(from: Element | undefined): from is Element {
  return from?.tag === tags.utcTime || from?.tag === tags.generalizedTime;
}

/** A malformed time counts as long past, because OpenSSL then refuses the CA's clients. */
function timeOf({ tag, content }: Element): number {
  const text = Buffer.from(content.subarray(0, 32)).toString('latin1');
  const century = tag === tags.generalizedTime ? '' : text < '50' ? '20' : '19';
  const time = `${century}${text}`.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)/, '$1-$2-$3T$4:$5:$6');
  return Date.parse(time) || 0;
}
