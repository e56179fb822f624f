import { readJson, writeJson } from '../../json-text.ts';

/** A version of a subject, as the registry sends it. */
export interface Schema {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly schemaType?: string;
  readonly schema: string;
}

/** Pretty-prints a schema. Protobuf schemas are already formatted. */
export function formatSchema({ schema }: Schema): string {
  try {
    return writeJson(readJson(schema), 2);
  } catch {
    return schema;
  }
}
