// A minimal parser for S3's XML, whose elements have no attributes and are never nested within the same name.
const named: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** Yields the raw contents of each element with this name. */
export function* elements(xml: string, name: string): Generator<string, undefined> {
  for (let start = xml.indexOf(`<${name}>`); start >= 0; ) {
    const end = xml.indexOf(`</${name}>`, start);
    if (end < 0) return;
    yield xml.slice(start + name.length + 2, end);
    start = xml.indexOf(`<${name}>`, end);
  }
}

/** The text of the first element of a name; empty if there is none. */
export function textOf(xml: string, name: string): string {
  const raw = elements(xml, name).next().value ?? '';
  return raw.replace(/&(amp|lt|gt|quot|apos|#\d{1,6}|#x[\da-fA-F]{1,5});/g, (_, entity: string) => {
    return named[entity] ?? String.fromCodePoint(Number(entity.replace('#', '0')));
  });
}

export function escapeText(text: string): string {
  return text.replace(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`);
}
