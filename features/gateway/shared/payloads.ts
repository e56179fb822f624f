import type { ConsumerRecord } from '#client/read-records.ts';
import {
  guidText,
  type RecordPart,
  SchemaReference,
  schemaHeaders,
} from '#engine/protocol/records/schema-reference.ts';
import { HttpError } from '../../common/http-error.ts';
import type { SchemaContent, SchemaType, SchemaVersion } from '../../common/schemas/types.ts';
import { withPlainNumbers } from '../http/json-text.ts';
import type { Registry } from '../registry/registry.ts';
import type { ParsedSchema } from '../registry/schema-format.ts';

export type { SchemaType, SchemaVersion };

/** The schema of a value: by id, by subject and version, or as text, which is then registered. */
export interface SchemaChoice {
  /** Required with `schema`. Otherwise, the resolved schema must be of this type. */
  readonly schemaType?: SchemaType | undefined;
  readonly subject: string;
  readonly id?: number | undefined;
  readonly version?: number | 'latest' | undefined;
  readonly schema?: string | undefined;
}

export interface DecodedValue {
  readonly schemaType: SchemaType;
  readonly schemaId: number;
  readonly value: unknown;
  /** Set for Protobuf values. */
  readonly messageIndexes: readonly number[] | undefined;
  /** The value with human-readable decimals and times. */
  readonly readable: () => unknown;
  /** The value for filters, if the schema knows more than `value` shows. */
  readonly typed: (() => unknown) | undefined;
  /** A Protobuf value without message indexes was read as the schema's first message. */
  readonly isGuessed: boolean;
}

/** The magic byte, which is followed by the schema ID. */
const mark = 0;
const headerBytes = 5;

/**
 * The registry's wire format for keys and values: a magic byte, the schema ID and the encoded value. If a header names
 * the schema, the value has no prefix.
 */
export class Payloads {
  readonly #registry: () => Promise<Registry>;

  constructor(registry: () => Promise<Registry>) {
    this.#registry = registry;
  }

  /** Resolves a schema choice. Throws HttpError. */
  async choose(choice: SchemaChoice): Promise<SchemaVersion> {
    const { schemaType } = choice;
    const found = await this.#find(choice);
    if (schemaType !== undefined && found.schemaType !== schemaType)
      throw new HttpError(
        422,
        `the schema with the id ${found.id} has the type ${found.schemaType}, not ${schemaType}`,
      );
    return found;
  }

  async #find({ subject, id, version, schema, schemaType = 'AVRO' }: SchemaChoice): Promise<SchemaVersion> {
    const registry = await this.#registry();
    if (id !== undefined) return registry.readableById(id, subject);
    const real = registry.settings.resolveAlias(subject);
    await registry.access.require('Read', real);
    if (schema === undefined) return registry.version(real, version ?? 'latest');
    const content: SchemaContent = { schemaType, schema, references: [] };
    return registry.register(real, { content, normalize: false });
  }

  /** Throws HttpError if the value does not fit the schema, or must be encrypted. */
  async encode(stored: SchemaVersion, value: unknown, messageIndexes?: readonly number[]): Promise<Uint8Array> {
    rejectEncryptionRules(stored);
    const header = Buffer.alloc(headerBytes, mark);
    header.writeUInt32BE(stored.id, 1);
    const known = stored.schemaType === 'JSON' ? value : withPlainNumbers(value);
    return Buffer.concat([header, (await this.#parsed(stored)).encode(known, messageIndexes)]);
  }

  /**
   * Null if the record's part is null, or has no known schema. Throws HttpError if it does not fit its schema.
   *
   * @param mayGuess accepts Protobuf without message indexes, as the registry client of kafkajs writes it.
   */
  async decode(record: FramedRecord, part: RecordPart, mayGuess = false): Promise<DecodedValue | null> {
    const found = referenceIn(record, part);
    const stored = found && (await this.#resolveReference(found.reference, found.source));
    if (found === null || stored === null) return null;
    const rest = found.source.subarray(found.reference.end);
    const parsed = await this.#parsed(stored);
    const decodedFrom = (content: Uint8Array, isGuessed: boolean): DecodedValue => {
      const value = parsed.decode(content);
      let typed: unknown;
      return {
        schemaType: stored.schemaType,
        schemaId: stored.id,
        value,
        readable: () => parsed.readable?.(value) ?? value,
        typed: parsed.typed && (() => (typed ??= parsed.typed!(value))),
        isGuessed,
        messageIndexes: parsed.messageIndexes?.(content),
      };
    };
    if (found.isHeader) return decodedFrom(withMessageIndexes(stored.schemaType, rest, record[part]!), false);
    if (!mayGuess || stored.schemaType !== 'PROTOBUF') return decodedFrom(rest, false);
    const guess = () => decodedFrom(withMessageIndexes('PROTOBUF', new Uint8Array(0), rest), true);
    // The indexes begin with their count, which is even in zigzag encoding. A message begins with a tag of at least 8.
    if (rest.length === 0 || rest[0]! % 2 === 1) return guess();
    try {
      return decodedFrom(rest, false);
    } catch (error) {
      if (!(error instanceof HttpError) || rest[0]! < 8) throw error;
      return guess();
    }
  }

  async #resolveReference(reference: SchemaReference, source: Uint8Array): Promise<SchemaVersion | null> {
    const registry = await this.#registry();
    try {
      const schema = reference.nameIn(source);
      return await (typeof schema === 'number'
        ? registry.readableById(schema >>> 0)
        : registry.readableByGuid(guidText(schema)));
    } catch (error) {
      if (error instanceof HttpError && error.status === 404) return null;
      throw error;
    }
  }

  async #parsed(stored: SchemaVersion): Promise<ParsedSchema> {
    return (await this.#registry()).parsed(stored);
  }
}

type FramedRecord = Pick<ConsumerRecord, RecordPart | 'headers'>;

function referenceIn(record: FramedRecord, part: RecordPart) {
  const bytes = record[part];
  if (bytes === null) return null;
  const header = record.headers.findLast(({ key }) => key === schemaHeaders[part])?.value ?? null;
  const [source, reference, isHeader] = [header ?? bytes, new SchemaReference(part), header !== null];
  return reference.read(source, 0, source.length, isHeader) ? { reference, source, isHeader } : null;
}

/** The ID or GUID of the schema that a key or value seems to name, or null. */
export function schemaNameIn(record: FramedRecord, part: RecordPart): number | string | null {
  const found = referenceIn(record, part);
  const name = found?.reference.nameIn(found.source) ?? null;
  return name === null ? null : typeof name === 'number' ? name >>> 0 : guidText(name);
}

/** Only clients have the encryption keys, so the gateway would write protected data in plaintext. */
function rejectEncryptionRules({ ruleSet, subject }: SchemaVersion): void {
  const rules = [...(ruleSet?.domainRules ?? []), ...(ruleSet?.encodingRules ?? [])];
  const rule = rules.find(
    ({ type, mode, disabled }) => type?.startsWith('ENCRYPT') && mode !== 'READ' && disabled !== true,
  );
  if (rule === undefined) return;
  const reason = `The rule "${rule.name}" of the schema of ${subject} encrypts values. Write them with a client that can.`;
  throw new HttpError(422, reason);
}

/** Prepends the Protobuf message indexes, which came at the end of the header. Empty indexes mean the first message. */
function withMessageIndexes(schemaType: SchemaType, place: Uint8Array, value: Uint8Array): Uint8Array {
  if (schemaType !== 'PROTOBUF') return value;
  return Buffer.concat([place.length === 0 ? Buffer.of(0) : place, value]);
}
