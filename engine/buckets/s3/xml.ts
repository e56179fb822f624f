import { XMLParser } from 'fast-xml-parser';

/** The children of an element, by name. A child without children of its own is its text. */
export type XmlElement = Readonly<Record<string, unknown>>;

// Keys must stay as they are, even if they look like numbers or end in a space. `htmlEntities` decodes `&#34;`.
const parser = new XMLParser({ parseTagValue: false, trimValues: false, htmlEntities: true, ignoreDeclaration: true });

/** The root element, or null unless the text is complete XML with this root. A proxy may respond with anything. */
export function rootOf(text: string, name: string): XmlElement | null {
  try {
    // S3 declares XML 1.0, but escapes the control characters of keys as only 1.1 allows. The parser would drop them.
    const root = parser.parse(`<?xml version="1.1"?>${text.trimStart().replace(/^<\?xml[^>]*>/, '')}`, true)[name];
    return typeof root === 'string' ? {} : (root ?? null);
  } catch {
    return null;
  }
}

export function childrenOf(element: XmlElement, name: string): XmlElement[] {
  return [element[name] ?? []].flat() as XmlElement[];
}

/** Empty if there is no such child. */
export function textOf(element: XmlElement | null, name: string): string {
  const text = element?.[name];
  return typeof text === 'string' ? text : '';
}
