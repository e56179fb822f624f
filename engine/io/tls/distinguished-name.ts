import { DerError, type Element, element, elementsOf, oidOf, tags } from './der.ts';

/** The keywords of RFC 2253. Other attributes are shown by OID. */
const keywords: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.9': 'STREET',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
};

const fromUtf8 = (bytes: Buffer): string => bytes.toString('utf8');

/** CAs also put UTF-8 in ASCII string types, and Java decodes it as UTF-8. */
const texts: Readonly<Record<number, (bytes: Buffer) => string>> = {
  [tags.utf8]: fromUtf8,
  [tags.printable]: fromUtf8,
  [tags.ia5]: fromUtf8,
  [tags.teletex]: (bytes) => bytes.toString('latin1'),
  [tags.bmp]: (bytes) =>
    Buffer.from(bytes.subarray(0, bytes.length & ~1))
      .swap16()
      .toString('utf16le'),
};

/**
 * The subject of a certificate as `CN=name,OU=unit,O=organisation`: the form of RFC 2253 that Java gives, which
 * principal mapping rules and ACLs are written for. `certificate` is in DER.
 */
export function subjectOf(certificate: Uint8Array): string {
  return nameText(subjectElement(certificate));
}

export function nameText(name: Element): string {
  const names = elementsOf(name).map((part) => elementsOf(part).map(attributeText).join('+'));
  return names.reverse().join(',');
}

/** The raw DER element of the subject. */
export function subjectElement(certificate: Uint8Array): Element {
  const [body] = elementsOf(element(certificate));
  const fields = elementsOf(body);
  // The version, [0], may be missing. Serial number, signature, issuer, validity and subject follow.
  const subject = fields[fields[0]?.tag === 0xa0 ? 5 : 4];
  if (subject === undefined) throw new DerError('a certificate has no subject');
  return subject;
}

function attributeText(attribute: Element): string {
  const [type, value] = elementsOf(attribute);
  const id = oidOf(type);
  const read = value === undefined ? undefined : texts[value.tag];
  const keyword = Object.hasOwn(keywords, id) ? keywords[id] : undefined;
  if (keyword === undefined || read === undefined) return `${id}=#${Buffer.from(value?.whole ?? []).toString('hex')}`;
  return `${keyword}=${escaped(read(Buffer.from(value!.content)))}`;
}

function escaped(text: string): string {
  const marked = text.replace(/[,=+<>#;"\\]/g, '\\$&').replaceAll('\0', '\\00');
  return marked.replace(/^ +| +$/g, (spaces) => spaces.replaceAll(' ', '\\ '));
}
