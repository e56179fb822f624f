/** Validates the schema IDs of records, for topics that require it. */
import { batchLimits } from '../../base/limits.ts';
import { SchemaIds, type SchemaName } from '../../base/schema-ids.ts';
import { errorCode } from '../../protocol/errors.ts';
import { RecordCursor } from '../../protocol/records/record-cursor.ts';
import {
  describeSchema,
  type RecordPart,
  SchemaReference,
  schemaHeaders,
} from '../../protocol/records/schema-reference.ts';
import { rejectRecords } from './record-errors.ts';
import {
  type RecordError,
  type SchemaCheck,
  topicOf,
  type ValidationConfig,
  type ValidationResult,
} from './validation-types.ts';

/**
 * Rejects the batch if a record's schema does not belong to the topic, and returns whether it did. The records from
 * `start` to `end` are well-formed.
 */
export function findSchemaErrors(
  header: Uint8Array,
  headerAt: number,
  records: Uint8Array,
  start: number,
  end: number,
  { topicPartition }: ValidationConfig,
  check: SchemaCheck,
  out: ValidationResult,
): boolean {
  const ids = new SchemaIds(check.ids);
  if (!ids.isRead) {
    const message = `the schemas of topic ${topicOf(topicPartition)} are not loaded yet`;
    // This error is retriable.
    out.reject(errorCode.NOT_ENOUGH_REPLICAS, 'schemas not read', message);
    out.unknownSchema = 'all';
    return true;
  }
  const keys = check.ofKeys ? new SchemaIdCheck(ids, topicPartition, 'key') : null;
  const values = check.ofValues ? new SchemaIdCheck(ids, topicPartition, 'value') : null;
  const errors: RecordError[] = [];
  const cursor = new RecordCursor();
  cursor.openRecords(header, headerAt, records, start, end);
  while (errors.length < batchLimits.recordErrors && cursor.next()) {
    const message = keys?.errorOf(cursor) ?? values?.errorOf(cursor);
    if (message != null) errors.push({ batchIndex: cursor.index, message });
  }
  if (errors.length === 0) return false;
  rejectRecords(errors, errorCode.INVALID_RECORD, out);
  const isFinal = keys?.lacksId === true || values?.lacksId === true;
  if (!isFinal) out.unknownSchema = errors[0]!.message;
  return true;
}

/** The keys or the values of a batch. */
class SchemaIdCheck {
  /** Whether a record had no schema ID, which registering a schema cannot fix. */
  lacksId = false;
  private readonly ids: SchemaIds;
  private readonly reference: SchemaReference;
  private readonly subject: string;
  /** Most batches have one schema. */
  private lastFound: SchemaName | null = null;

  constructor(ids: SchemaIds, topicPartition: string, part: RecordPart) {
    this.ids = ids;
    this.reference = new SchemaReference(part);
    this.subject = subjectOf(topicPartition, part);
  }

  errorOf(cursor: RecordCursor): string | null {
    const { reference, subject } = this;
    const { part } = reference;
    const found = reference.readRecord(cursor);
    // Null has no schema: it is a tombstone, or the record has no key.
    if (found === 'null') return null;
    if (found === 'missing') {
      this.lacksId = true;
      return reference.headerEnd < 0
        ? `its ${part} does not begin with the id of a schema of subject ${subject}`
        : `its header ${schemaHeaders[part]} has neither the id nor the GUID of a schema of subject ${subject}`;
    }
    if (reference.refersTo(this.lastFound, cursor.bytes)) return null;
    const schema = reference.nameIn(cursor.bytes);
    if (!this.ids.has(subject, schema)) return unknownSchema(subject, schema, part);
    this.lastFound = schema;
    return null;
  }
}

/** The subject of the keys or values in a topic. */
export function subjectOf(topicPartition: string, part: RecordPart): string {
  return `${topicOf(topicPartition)}-${part}`;
}

export function unknownSchema(subject: string, schema: SchemaName, part: RecordPart): string {
  return `subject ${subject} has no schema with ${describeSchema(schema)}, which its ${part} refers to`;
}
