import { HttpError } from '../../../common/http-error.ts';
import type { SchemaType } from '../../shared/payloads.ts';

/** Whether a subject is named after the topic, the record type, or both. */
export const subjectStrategies = ['TOPIC_NAME', 'RECORD_NAME', 'TOPIC_RECORD_NAME'] as const;
export type SubjectStrategy = (typeof subjectStrategies)[number];

/** The subject under which a record's schema is registered or looked up. Throws HttpError. */
export function subjectBy(
  strategy: SubjectStrategy,
  { topic, part }: { readonly topic: string; readonly part: 'key' | 'value' },
  schema: string | undefined,
  schemaType: SchemaType,
): string {
  if (strategy === 'TOPIC_NAME') return `${topic}-${part}`;
  const name = schema === undefined ? undefined : recordName(schema, schemaType);
  if (name === undefined)
    throw new HttpError(400, `subject_name_strategy=${strategy} needs the schema of a record with a name.`);
  return strategy === 'RECORD_NAME' ? name : `${topic}-${name}`;
}

/** The full name of an Avro record or the first Protobuf message, or the title of a JSON Schema. */
function recordName(schema: string, schemaType: SchemaType): string | undefined {
  if (schemaType === 'PROTOBUF') {
    const text = withoutComments(schema);
    const message = /(?:^|[;}\s])message\s+([A-Za-z_]\w*)/.exec(text)?.[1];
    const inPackage = /(?:^|[;}\s])package\s+([\w.]+)\s*;/.exec(text)?.[1];
    return message && (inPackage === undefined ? message : `${inPackage}.${message}`);
  }
  const { name, namespace, title } = objectIn(schema);
  if (schemaType === 'JSON') return typeof title === 'string' ? title : undefined;
  if (typeof name !== 'string') return undefined;
  return typeof namespace === 'string' && !name.includes('.') ? `${namespace}.${name}` : name;
}

/** Invalid JSON is left for the registry to report. */
function objectIn(schema: string): Readonly<Record<string, unknown>> {
  try {
    const parsed: unknown = JSON.parse(schema);
    return typeof parsed === 'object' && parsed !== null ? (parsed as Record<string, unknown>) : {};
  } catch {
    return {};
  }
}

function withoutComments(schema: string): string {
  const [first = '', ...rest] = schema.split('/*');
  const afterComments = rest.map((part) => (part.includes('*/') ? part.slice(part.indexOf('*/') + 2) : ''));
  return [first, ...afterComments].join(' ').replace(/\/\/[^\n]*/g, ' ');
}
