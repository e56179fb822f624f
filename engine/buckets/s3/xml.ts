import { XMLParser } from 'fast-xml-parser';

/** The children of an element, by name. A child without children of its own is its text. */
export type XmlElement = Readonly<Record<string, unknown>>;

// Keys must stay as they are, even if they look like numbers or end in a space. `htmlEntities` decodes `&#34;`.
const parser = new XMLParser({ parseTagValue: false, trimValues: false, htmlEntities: true, ignoreDeclaration: true });

/** The root element, or null unless the text is complete XML with this root. A proxy may respond with anything. */
export function rootOf(text: string, name: string): XmlElement | null {
  try {
    const root = parser.parse(text.trimStart(), true)[name];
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
