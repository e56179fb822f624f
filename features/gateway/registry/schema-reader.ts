import { LRUCache } from 'lru-cache';
import { refused } from '../../common/schemas/errors.ts';
import type { SchemaType } from '../../common/schemas/types.ts';
import { parseAvro } from './avro/format.ts';
import { parseJsonSchema } from './json/format.ts';
import { parseProtobuf } from './protobuf/format.ts';
import { type Dependency, InvalidSchema, type ParsedSchema, type ParseSchema, tooDeep } from './schema-format.ts';

const formats: Readonly<Record<SchemaType, ParseSchema>> = {
  AVRO: parseAvro,
  JSON: parseJsonSchema,
  PROTOBUF: parseProtobuf,
};

/** A parsed schema uses about twenty times as much memory as its text. */
const maxKeptLength = 4 * 1024 * 1024;
/** The minimum size charged per schema, which bounds the number of tiny ones. */
const minLength = 1000;

/** A schema with everything that is needed to read it, on any thread. */
export interface ResolvedSchema {
  readonly schemaType: SchemaType;
  readonly schema: string;
  /** Distinct, in dependency order. */
  readonly dependencies: readonly Dependency[];
  /** A cache key that covers everything that affects parsing. */
  readonly key: string;
}

interface CachedSchema {
  readonly parsed: ParsedSchema;
  /** Whether the rules for new schemas were checked. */
  readonly isChecked: boolean;
}

/** Parses schemas, with an LRU cache. */
export class SchemaReader {
  readonly #cache = new LRUCache<string, CachedSchema>({ maxSize: maxKeptLength });

  /** `isNew` also enforces rules that stored schemas may violate. Throws HttpError for an invalid schema. */
  read(whole: ResolvedSchema, isNew: boolean): ParsedSchema {
    const known = this.#cached(whole, isNew);
    if (known !== undefined) return known;
    try {
      const parsed = formats[whole.schemaType](whole.schema, whole.dependencies, isNew);
      // The cache takes no size of 0, and would not keep a schema that exceeds its own.
      const size = Math.min(lengthOf(whole) + 1, maxKeptLength);
      this.#cache.set(whole.key, { parsed, isChecked: isNew }, { size });
      return parsed;
    } catch (error) {
      if (error instanceof InvalidSchema) throw refused.invalidSchema(error.message);
      throw tooDeep(error) ?? error;
    }
  }

  /** Like `parseCost`, but 0 if the schema is cached. */
  remainingCost(whole: ResolvedSchema, isNew: boolean): number {
    return this.#cached(whole, isNew) === undefined ? parseCost(whole) : 0;
  }

  #cached({ key }: ResolvedSchema, isNew: boolean): ParsedSchema | undefined {
    const known = this.#cache.get(key);
    return known !== undefined && (known.isChecked || !isNew) ? known.parsed : undefined;
  }
}

/** The cost of parsing a schema, as an equivalent length of Avro text. */
export function parseCost(whole: ResolvedSchema): number {
  return slowness[whole.schemaType] * lengthOf(whole);
}

function lengthOf({ schema, dependencies }: ResolvedSchema): number {
  return dependencies.reduce((sum, each) => sum + each.schema.length, Math.max(minLength, schema.length));
}

/** The parsing cost per character, relative to Avro. */
const slowness: Readonly<Record<SchemaType, number>> = { AVRO: 1, JSON: 4, PROTOBUF: 8 };
