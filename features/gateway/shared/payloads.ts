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
    if (id !== undefined) return registry.byId(id, subject);
    const real = registry.settings.resolveAlias(subject);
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

  /** Null if the record's part is null, or has no known schema. Throws HttpError if it does not fit its schema. */
  async decode(record: Pick<ConsumerRecord, RecordPart | 'headers'>, part: RecordPart): Promise<DecodedValue | null> {
    const bytes = record[part];
    if (bytes === null) return null;
    const header = record.headers.findLast(({ key }) => key === schemaHeaders[part])?.value ?? null;
    const source = header ?? bytes;
    const reference = new SchemaReference(part);
    if (!reference.read(source, 0, source.length, header !== null)) return null;
    const stored = await this.#resolveReference(reference, source);
    if (stored === null) return null;
    const rest = source.subarray(reference.end);
    const content = header === null ? rest : withMessageIndexes(stored.schemaType, rest, bytes);
    const parsed = await this.#parsed(stored);
    const value = parsed.decode(content);
    const readable = (): unknown => parsed.readable?.(value) ?? value;
    return {
      schemaType: stored.schemaType,
      schemaId: stored.id,
      value,
      readable,
      messageIndexes: parsed.messageIndexes?.(content),
    };
  }

  async #resolveReference(reference: SchemaReference, source: Uint8Array): Promise<SchemaVersion | null> {
    const registry = await this.#registry();
    try {
      const schema = reference.nameIn(source);
      return typeof schema === 'number' ? registry.byId(schema >>> 0) : registry.byGuid(guidText(schema));
    } catch (error) {
      if (error instanceof HttpError && error.status === 404) return null;
      throw error;
    }
  }

  async #parsed(stored: SchemaVersion): Promise<ParsedSchema> {
    return (await this.#registry()).parsed(stored);
  }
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
