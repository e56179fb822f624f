import { payloadLimits } from '#engine/base/payload-limits.ts';
import { SchemaIds, type SchemaName } from '#engine/base/schema-ids.ts';
import { runWithTimeout } from '#engine/io/time-limit.ts';
import { rejectRecords } from '#engine/log/validation/record-errors.ts';
import { subjectOf, unknownSchema } from '#engine/log/validation/schema-errors.ts';
import type {
  PayloadCheck,
  RecordError,
  SchemaCheck,
  ValidationConfig,
  ValidationResult,
} from '#engine/log/validation/validation-types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { RecordCursor } from '#engine/protocol/records/record-cursor.ts';
import { describeSchema, type RecordPart, SchemaReference } from '#engine/protocol/records/schema-reference.ts';
import type { PayloadValidator } from '#features/gateway/payload-checks/schema-violation.ts';
import { CompiledSchemas } from './compiled-schemas.ts';

/** Why a batch is refused as a whole. */
interface Rejection {
  readonly code: number;
  readonly message: string;
}

/** Validates records against their schemas, which it fetches from the thread that loads them. */
export class PayloadChecks implements PayloadCheck {
  private readonly schemas = new CompiledSchemas();
  private readonly batchMs: number;

  constructor(batchMs: number = payloadLimits.batchMs) {
    this.batchMs = batchMs;
  }

  async findErrors(
    batch: Uint8Array,
    records: Uint8Array,
    { topicPartition }: ValidationConfig,
    check: SchemaCheck,
    out: ValidationResult,
  ): Promise<boolean> {
    const parts = (['key', 'value'] as const)
      .filter((part) => (part === 'key' ? check.ofKeys : check.ofValues))
      .map((part) => new PartValidator(part, subjectOf(topicPartition, part)));
    // Text decoders do not accept shared memory.
    const own = Buffer.from(records);
    const ids = new SchemaIds(check.ids);
    const cursor = new RecordCursor();
    const eachRecord = (visit: () => boolean): boolean =>
      runWithTimeout(this.batchMs, () => {
        cursor.openInflated(batch, 0, own);
        let isWanted = true;
        while (isWanted && cursor.next()) isWanted = visit();
      });
    const refuse = ({ code, message }: Rejection): true => {
      out.reject(code, 'payload check', message);
      return true;
    };
    const tooLong: Rejection = {
      code: errorCode.INVALID_RECORD,
      message: `validating the batch's records against their schemas takes more than ${this.batchMs} ms`,
    };
    const endMs = performance.now() + this.batchMs;
    if (!eachRecord(() => parts.every((part) => part.collect(cursor)))) return refuse(tooLong);
    for (const part of parts) {
      const error = await part.prepare(this.schemas, ids, () => (performance.now() > endMs ? tooLong : null));
      if (error !== null) return refuse(error);
    }
    const errors: RecordError[] = [];
    const compare = (): boolean => {
      for (const part of parts) {
        const message = part.errorOf(cursor);
        if (message === null) continue;
        errors.push({ batchIndex: cursor.index, message });
        break;
      }
      return errors.length < payloadLimits.errors;
    };
    if (!eachRecord(compare)) return refuse(tooLong);
    if (errors.length === 0) return false;
    rejectRecords(errors, errorCode.INVALID_RECORD, out);
    return true;
  }
}

/** The keys or the values of a batch. */
class PartValidator {
  private readonly subject: string;
  private readonly reference: SchemaReference;
  /** The schemas that the records refer to, by ID or GUID string. */
  private readonly named = new Map<number | string, SchemaName>();
  private readonly validators = new Map<number | string, PayloadValidator>();
  /** Most batches have one schema. */
  private last: SchemaName | null = null;
  private lastValidator: PayloadValidator | undefined;

  constructor(part: RecordPart, subject: string) {
    this.reference = new SchemaReference(part);
    this.subject = subject;
  }

  /** Notes the record's schema. False if there are too many. */
  collect(cursor: RecordCursor): boolean {
    const { reference, named } = this;
    if (reference.readRecord(cursor) !== 'found' || reference.refersTo(this.last, cursor.bytes)) return true;
    this.last = reference.nameIn(cursor.bytes);
    named.set(keyOf(this.last), this.last);
    return named.size <= payloadLimits.schemasPerBatch;
  }

  /** Fetches the schemas. `late` returns a rejection once the batch has taken too long. */
  async prepare(schemas: CompiledSchemas, ids: SchemaIds, late: () => Rejection | null): Promise<Rejection | null> {
    const { subject, named } = this;
    const { part } = this.reference;
    if (named.size > payloadLimits.schemasPerBatch) {
      const message = `the ${part}s of the batch refer to more than ${payloadLimits.schemasPerBatch} schemas`;
      return { code: errorCode.INVALID_RECORD, message };
    }
    for (const [key, schema] of named) {
      const found = await schemas.find(ids, subject, schema);
      // This error is retriable.
      if (found === 'no-response') {
        const message = `the schemas of subject ${subject} cannot be read at present`;
        return { code: errorCode.NOT_ENOUGH_REPLICAS, message };
      }
      const error = late();
      if (error !== null) return error;
      const unknown = unknownSchema(subject, schema, part);
      const misfit = `its ${part} does not match the schema with ${describeSchema(schema)} of subject ${subject}`;
      this.validators.set(
        key,
        found === 'unknown'
          ? () => unknown
          : (content, indexes) => reasonFor(misfit, found.findMisfit, content, indexes),
      );
    }
    this.last = null;
    return null;
  }

  errorOf(cursor: RecordCursor): string | null {
    const { reference } = this;
    if (reference.readRecord(cursor) !== 'found') return null;
    const bytes = cursor.bytes as Buffer;
    if (!reference.refersTo(this.last, bytes)) {
      this.last = reference.nameIn(bytes);
      this.lastValidator = this.validators.get(keyOf(this.last));
    }
    const [at, length] =
      reference.part === 'key' ? [cursor.keyAt, cursor.keyLength] : [cursor.valueAt, cursor.valueLength];
    const { end, headerEnd } = reference;
    return headerEnd < 0
      ? this.lastValidator!(bytes.subarray(end, at + length), null)
      : this.lastValidator!(bytes.subarray(at, at + length), bytes.subarray(end, headerEnd));
  }
}

function keyOf(schema: SchemaName): number | string {
  return typeof schema === 'number' ? schema : describeSchema(schema);
}

function reasonFor(misfit: string, find: PayloadValidator, content: Buffer, indexes: Buffer | null): string | null {
  let reason: string | null;
  try {
    reason = find(content, indexes);
  } catch (error) {
    // Recursive schemas and deeply nested JSON can overflow the stack.
    if (!(error instanceof RangeError)) throw error;
    reason = 'it is nested too deeply';
  }
  return reason === null ? null : `${misfit}: ${reason.slice(0, payloadLimits.reasonCharacters).toWellFormed()}`;
}
