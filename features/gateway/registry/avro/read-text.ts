import { readSchemaJson } from '../schema-format.ts';

/** Parses a schema's JSON, allowing comments, because schema files often have a license header. */
export function readAvroText(text: string): unknown {
  try {
    return readSchemaJson(text);
  } catch (error) {
    const plain = withoutComments(text);
    if (plain === text) throw error;
    return readSchemaJson(plain);
  }
}

function withoutComments(text: string): string {
  return text.replace(
    /("(?:[^"\\]|\\.)*")|\/\*(?:[\s\S]*?\*\/|[\s\S]*$)|\/\/[^\r\n]*/g,
    (_, quoted: string | undefined) => quoted ?? ' ',
  );
}
