/** Escapes a value of a properties file. The result is ASCII, which Java and Millrace decode alike. */
function propertyValueText(value: string): string {
  return value
    .replace(/\\|^ /g, '\\$&')
    .replace(/[^ -~\n]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .replaceAll('\n', '\\n');
}

export function propertyLines(entries: Readonly<Record<string, string | number>>): string[] {
  return Object.entries(entries).map(([key, value]) => `${key}=${propertyValueText(String(value))}`);
}
