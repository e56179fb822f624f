/**
 * Matches a trailing fractional zero, an exponent, or more digits than a double holds. It may also match inside
 * strings.
 */
const changed = /\d\.\d*0(?!\d)|\d[eE]|\d{16}/;

/**
 * Early builds of 0.4.0 (before commit 51161ec8) stored Avro schemas and normalized JSON Schemas with numbers in
 * JavaScript's format, so 1.0 became 1. Returns that text, because lookups must still find those schemas.
 */
export function roundedText(schema: string): string {
  return changed.test(schema) ? JSON.stringify(JSON.parse(schema)) : schema;
}
