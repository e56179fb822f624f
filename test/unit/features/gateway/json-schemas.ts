import type { SeededRandom } from '../../../support/samples/seeded-random.ts';

type Json = Record<string, unknown>;

const drafts = [
  { $schema: 'http://json-schema.org/draft-04/schema#', year: 2013, definitions: 'definitions' },
  { $schema: 'http://json-schema.org/draft-06/schema#', year: 2017, definitions: 'definitions' },
  { $schema: 'http://json-schema.org/draft-07/schema#', year: 2018, definitions: 'definitions' },
  { $schema: 'https://json-schema.org/draft/2019-09/schema', year: 2019, definitions: '$defs' },
  { $schema: 'https://json-schema.org/draft/2020-12/schema', year: 2020, definitions: '$defs' },
] as const;

/** Random JSON Schemas of all drafts, and small changes to them. */
export class JsonSchemas {
  private readonly random: SeededRandom;
  private draft: (typeof drafts)[number] = drafts[0];

  constructor(random: SeededRandom) {
    this.random = random;
  }

  /** A schema and a candidate for its next version. */
  pair(): { reader: string; writer: string } {
    this.draft = this.one(drafts);
    const { $schema, definitions } = this.draft;
    const writer = {
      $schema,
      ...(this.rarely() ? this.schema(0) : this.object(0)),
      [definitions]: { A: this.typed(1), B: this.object(1) },
    };
    return { reader: JSON.stringify(this.changed(writer)), writer: JSON.stringify(writer) };
  }

  private schema(level: number): Json {
    if (level > 3) return this.typed(level);
    const kind = this.one(['typed', 'typed', 'typed', 'listed', 'combined', 'combined', 'types', 'reference', 'not']);
    if (kind === 'listed') return this.listed();
    if (kind === 'combined') return this.combined(level);
    if (kind === 'types') return this.nullable();
    if (kind === 'reference') return { $ref: `#/${this.draft.definitions}/${this.one(['A', 'B'])}` };
    return kind === 'not' ? { not: this.typed(level + 1) } : this.typed(level);
  }

  private typed(level: number): Json {
    const kinds = level > 3 ? ['string', 'number'] : ['string', 'string', 'number', 'object', 'array', 'boolean'];
    const kind = this.one(kinds);
    if (kind === 'object') return this.object(level);
    if (kind === 'array') return this.array(level);
    if (kind === 'string') {
      return {
        type: 'string',
        ...this.maybe({ maxLength: this.random.below(5) + 5 }),
        ...this.maybe({ minLength: this.random.below(5) }),
        ...this.maybe({ pattern: this.one(['^a', 'b$']) }),
        ...this.maybe({ description: 'a text' }),
      };
    }
    if (kind === 'boolean') return { type: this.one(['boolean', 'null']) };
    return {
      type: this.one(['number', 'integer']),
      ...this.maybe({ maximum: this.one([10, 10.5, 100]) }),
      ...this.maybe({ minimum: this.one([0, 1, -1.5]) }),
      ...this.multipleOf(),
      ...(this.draft.year > 2013 ? this.maybe({ exclusiveMinimum: this.one([0, 1]) }) : {}),
    };
  }

  /** The usual form of a nullable value. Without a type, the same keywords are less restrictive. */
  private nullable(): Json {
    const type = this.one(['string', 'integer', 'boolean']);
    const limits = this.maybe(type === 'string' ? { maxLength: 7 } : { minimum: 1 });
    return this.rarely() ? { ...limits, title: 'untyped' } : { type: ['null', type], ...limits };
  }

  private multipleOf(): Json {
    return this.maybe({ multipleOf: this.one([1, 2, 4, 0.5]) });
  }

  private listed(): Json {
    const values = this.some(['a', 'b', 'c', 'd', 1, 2]);
    return this.draft.year > 2013 && this.rarely() ? { const: values[0] } : { enum: values };
  }

  private combined(level: number): Json {
    const members = this.some([0, 1, 2]).map(() => this.schema(level + 1));
    return { [this.one(['oneOf', 'oneOf', 'anyOf', 'allOf'])]: members };
  }

  private object(level: number): Json {
    const names = this.some(['a', 'b', 'c', 'd']);
    const properties = names.map((name) => [name, { ...this.schema(level + 1), ...this.maybe({ default: 1 }) }]);
    const needed = { [names[0]!]: ['z'] };
    return {
      type: 'object',
      properties: Object.fromEntries(properties),
      ...this.maybe({ required: this.some(names) }),
      ...this.one([{}, {}, { additionalProperties: false }, { additionalProperties: this.typed(level + 2) }]),
      ...this.maybe({ maxProperties: this.random.below(3) + 4 }),
      ...this.maybe({ [this.draft.year > 2018 ? 'dependentRequired' : 'dependencies']: needed }),
    };
  }

  private array(level: number): Json {
    const places = this.some([0, 1]).map(() => this.typed(level + 1));
    const rest = this.one([{}, { rest: false }, { rest: this.typed(level + 2) }]) as { rest?: unknown };
    const [first, others] = this.draft.year > 2019 ? ['prefixItems', 'items'] : ['items', 'additionalItems'];
    const tuple = { [first]: places, ...('rest' in rest ? { [others]: rest.rest } : {}) };
    // Confluent's registry does not read such lists of draft 2019-09.
    const isTuple = this.draft.year !== 2019 && this.rarely();
    return {
      type: 'array',
      ...(isTuple ? tuple : this.one([{}, { items: this.schema(level + 1) }, { items: this.schema(level + 1) }])),
      ...this.maybe({ maxItems: this.random.below(3) + 3 }),
      ...this.maybe({ uniqueItems: true }),
    };
  }

  /** The same schema with an addition, an omission, or another type. */
  private changed(node: unknown): unknown {
    if (Array.isArray(node)) {
      const kept = node.filter(() => node.length < 2 || !this.rarely(24)).map((each) => this.changed(each));
      return typeof node[0] === 'object' && this.rarely(12) ? [...kept, this.typed(2)] : kept;
    }
    if (typeof node === 'number') return this.rarely(12) ? node + this.one([-1, 1]) : node;
    if (typeof node !== 'object' || node === null) return node;
    const entries = Object.entries(node)
      .filter(([key]) => ['$schema', 'type', 'properties', '$defs', 'definitions'].includes(key) || !this.rarely(16))
      .map(([key, value]) => [key, this.isFixed(key) ? value : this.changed(value)]);
    const copy = Object.fromEntries(entries) as Json;
    if (copy.type === 'integer' && this.rarely()) copy.type = 'number';
    if ('multipleOf' in copy && this.rarely()) copy.multipleOf = this.one([1, 2, 4, 0.5]);
    if (typeof copy.properties === 'object' && this.rarely())
      copy.properties = { ...copy.properties, e: this.schema(2) };
    if (copy.type === 'string' && this.rarely(16)) copy.maxLength = 7;
    if (typeof copy.type === 'string' && !('properties' in copy) && this.rarely(32))
      return this.one([this.typed(2), { oneOf: [copy, this.typed(2)] }]);
    return copy;
  }

  private isFixed(key: string): boolean {
    return ['$schema', '$ref', 'const', 'multipleOf'].includes(key);
  }

  private maybe(fields: Json): Json {
    return this.rarely() ? fields : {};
  }

  private rarely(times = 6): boolean {
    return this.random.oneIn(times);
  }

  private one<Item>(items: readonly Item[]): Item {
    return items[this.random.below(items.length)]!;
  }

  private some<Item>(items: readonly Item[]): Item[] {
    const some = items.filter(() => this.random.oneIn(2));
    return some.length > 0 ? some : [items[0]!];
  }
}
