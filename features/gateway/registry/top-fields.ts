import type { ParsedSchema } from './schema-format.ts';

/** The top-level field names of a record, an object, or a file's messages. */
export function topFieldsOf(schema: ParsedSchema): string[] {
  if (schema.schemaType === 'PROTOBUF') return fieldsOfFile(Buffer.from(schema.formatted('serialized'), 'base64'));
  const { fields, properties } = Object(JSON.parse(schema.canonical)) as Record<string, unknown>;
  if (schema.schemaType === 'JSON') return Object.keys(Object(properties));
  return Array.isArray(fields) ? fields.map(({ name }: { readonly name: string }) => name) : [];
}

/** Field numbers from descriptor.proto. */
const messageInFile = 4;
const fieldInMessage = 2;
const nameOfField = 1;

function fieldsOfFile(file: Uint8Array): string[] {
  return partsOf(file, messageInFile).flatMap((message) =>
    partsOf(message, fieldInMessage).flatMap((field) =>
      partsOf(field, nameOfField).map((name) => Buffer.from(name).toString()),
    ),
  );
}

/** The length-delimited values with this field number in an encoded message. */
function partsOf(message: Uint8Array, wanted: number): Uint8Array[] {
  const found: Uint8Array[] = [];
  let at = 0;
  const next = (): number => {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = message[at++] ?? 0;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  };
  while (at < message.length) {
    const tag = next();
    const kind = tag % 8;
    if (kind === 0) next();
    else if (kind === 2) {
      const length = next();
      if (Math.floor(tag / 8) === wanted) found.push(message.subarray(at, at + length));
      at += length;
    } else at += kind === 1 ? 8 : 4;
  }
  return found;
}
