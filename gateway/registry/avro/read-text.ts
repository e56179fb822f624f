import { readSchemaJson } from '../schema-format.ts';

/** Reads the JSON of a schema, which may have comments: people send files with a licence at their head. */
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
