import { InvalidSchema } from '../schema-format.ts';
import { fingerprintOf } from './fingerprint.ts';
import { invalidKeyword } from './keywords.ts';
import { entriesOf, isObject, isSchema, type JsonObject, type JsonSchema } from './node.ts';
import { boundedPattern, type TextMatcher } from './patterns.ts';
import type { JsonReferences } from './references.ts';
import { JsonChecks } from './value-checks.ts';

/**
 * A schema's constraints, split into parts as Confluent's registry compares them: `type` with the string limits is one
 * part, `enum` is another, and multiple parts combine like `allOf`.
 */
export type Shape = Part & {
  /** A field with a default can become required, because missing values get the default. */
  readonly hasDefault: boolean;
  /** Kafka Connect's marker for bytes, which it writes in more than one form. */
  readonly isBytes: boolean;
  readonly source: Source;
};

/** A shape's original schema and its validators. */
export interface Source {
  readonly schema: JsonSchema;
  readonly checks: JsonChecks;
}

export type Part =
  /** `any` accepts everything, `none` nothing, and a condition (`if`) is not compared. */
  | { readonly kind: 'any' | 'none' | 'boolean' | 'null' | 'condition' }
  | { readonly kind: 'string'; readonly limits: JsonObject }
  | { readonly kind: 'number'; readonly limits: JsonObject; readonly isWhole: boolean }
  | ObjectPart
  | ArrayPart
  | { readonly kind: 'listed'; readonly values: readonly unknown[] }
  | { readonly kind: 'not'; readonly excluded: Shape }
  | CombinedPart
  | { readonly kind: 'reference'; readonly target: Target }
  /** A schema on another server, which is not fetched. */
  | { readonly kind: 'elsewhere'; readonly address: string }
  /** A dangling reference, in a schema stored before those were rejected. */
  | { readonly kind: 'missing' };

export interface ObjectPart {
  readonly kind: 'object';
  readonly limits: JsonObject;
  readonly properties: ReadonlyMap<string, Shape>;
  readonly patterns: ReadonlyMap<string, PatternSchema>;
  /** The schema for additional properties; undefined if unrestricted. */
  readonly rest: Shape | undefined;
  readonly unevaluated: Shape | undefined;
  readonly required: ReadonlySet<string>;
  /** The dependent required names and dependent schemas, by property. */
  readonly neededNames: ReadonlyMap<string, ReadonlySet<string>>;
  readonly neededSchemas: ReadonlyMap<string, Shape>;
}

export interface PatternSchema {
  readonly matches: TextMatcher;
  readonly schema: Shape;
}

export interface ArrayPart {
  readonly kind: 'array';
  readonly limits: JsonObject;
  /** The schemas of the prefix items. */
  readonly first: readonly Shape[];
  /** The schema for all items, if there is no prefix. */
  readonly each: Shape | undefined;
  /** The schema for the items after the prefix. */
  readonly rest: Shape | undefined;
  readonly unevaluated: Shape | undefined;
  readonly contains: Shape | undefined;
}

export interface CombinedPart {
  readonly kind: 'combined';
  readonly by: 'all' | 'any' | 'one';
  /** The distinct alternatives. `isSingle` is determined before duplicates are removed. */
  readonly members: readonly Shape[];
  readonly isSingle: boolean;
}

/** A reference target. Its shape is filled in later, because schemas can be recursive. */
interface Target {
  readonly reference: string;
  readonly schema: JsonSchema;
  shape: Shape | undefined;
}

const conditional = ['if', 'then', 'else'];
const stringKeywords = ['maxLength', 'minLength', 'pattern'];
const numberKeywords = ['maximum', 'minimum', 'exclusiveMaximum', 'exclusiveMinimum', 'multipleOf'];
const objectKeywords = [
  'properties',
  'patternProperties',
  'additionalProperties',
  'unevaluatedProperties',
  'required',
  'dependencies',
  'dependentRequired',
  'dependentSchemas',
  'maxProperties',
  'minProperties',
  'propertyNames',
];
const arrayKeywords = [
  'items',
  'prefixItems',
  'additionalItems',
  'unevaluatedItems',
  'contains',
  'maxItems',
  'minItems',
  'uniqueItems',
];

/** Builds the shape of a schema and its references in linear time. */
export class ShapeReader {
  private readonly references: JsonReferences;
  private readonly isNew: boolean;
  private readonly checks: JsonChecks;
  private readonly cache = new Map<JsonObject, Shape>();
  private readonly targets = new Map<JsonSchema, Target>();
  private readonly pending: Target[] = [];
  /** The path of the schema being read. */
  private path: (string | number)[] = ['data'];

  /** With `isNew`, throws InvalidSchema for defects that are tolerated in stored schemas. */
  constructor(references: JsonReferences, isNew: boolean) {
    this.references = references;
    this.isNew = isNew;
    this.checks = new JsonChecks(references, boundedPattern);
  }

  read(schema: JsonSchema): Shape {
    const shape = this.of(schema);
    for (let target = this.pending.pop(); target !== undefined; target = this.pending.pop()) {
      this.path = [target.reference];
      target.shape = this.of(target.schema);
    }
    return shape;
  }

  private of(schema: JsonSchema): Shape {
    if (!isObject(schema)) return this.shape({ kind: schema ? 'any' : 'none' }, schema);
    const known = this.cache.get(schema);
    if (known !== undefined) return known;
    this.check(schema);
    const parts = this.partsOf(schema);
    const [only] = parts;
    const part: Part = parts.length > 1 ? this.joined(parts, schema) : (only ?? { kind: 'any' });
    const shape = this.shape(part, schema);
    this.cache.set(schema, shape);
    return shape;
  }

  private check(node: JsonObject): void {
    const wrong = this.isNew ? invalidKeyword(node, this.references.draft) : undefined;
    if (wrong !== undefined) throw new InvalidSchema(`${this.keywordPath(wrong[0])} must be ${wrong[1]}`);
  }

  private keywordPath(keyword: string): string {
    return [...this.path, keyword].join('/');
  }

  private shape(part: Part, schema: JsonSchema): Shape {
    const source = { schema, checks: this.checks };
    const [hasDefault, isBytes] = isObject(schema)
      ? ['default' in schema, schema['connect.type'] === 'bytes']
      : [false, false];
    return { ...part, hasDefault, isBytes, source };
  }

  private joined(parts: readonly Part[], schema: JsonSchema, by: CombinedPart['by'] = 'all'): Part {
    const members = parts.map((part) => this.shape(part, schema));
    return { kind: 'combined', by, members, isSingle: members.length === 1 };
  }

  private partsOf(node: JsonObject): Part[] {
    const { draft } = this.references;
    const referred = typeof node.$ref === 'string' ? [this.reference(node.$ref, node)] : [];
    if (draft.isRefAlone && referred.length > 0) return referred;
    const parts: Part[] = [...referred];
    if (Array.isArray(node.enum)) parts.push({ kind: 'listed', values: node.enum });
    if ('const' in node && draft.year > 2013) parts.push({ kind: 'listed', values: [node.const] });
    for (const [keyword, by] of [
      ['allOf', 'all'],
      ['anyOf', 'any'],
      ['oneOf', 'one'],
    ] as const) {
      if (Array.isArray(node[keyword])) parts.push(this.combined(node, keyword, by));
    }
    // Confluent's registry also reads definitions that nothing uses, but not those of older drafts.
    if (draft.year > 2018) for (const keyword of ['$defs', 'definitions']) this.map(node, keyword);
    const excluded = this.inner(node, 'not');
    if (excluded !== undefined) parts.push({ kind: 'not', excluded });
    parts.push(...this.typed(node));
    if (draft.year > 2017 && conditional.some((keyword) => keyword in node)) {
      // Conditions are not compared, but are read to detect dangling references.
      for (const keyword of conditional) this.inner(node, keyword);
      parts.push({ kind: 'condition' });
    }
    return parts;
  }

  /** The parts for the declared types, and for types implied by other keywords. */
  private typed(node: JsonObject): Part[] {
    const { type } = node;
    const types = new Set((Array.isArray(type) ? type : type === undefined ? [] : [type]).map(String));
    const others = [
      ['string', stringKeywords],
      ['number', numberKeywords],
      ['object', objectKeywords],
      ['array', arrayKeywords],
    ] as const;
    const untold = others.filter(
      ([name, keywords]) =>
        !types.has(name) && !(name === 'number' && types.has('integer')) && keywords.some((keyword) => keyword in node),
    );
    const own = [...types].map((name) => this.ofType(name, node));
    const told = Array.isArray(type) ? [this.joined(own, node, 'any')] : own;
    return [...told, ...untold.map(([name]) => this.ofType(name, node))];
  }

  private ofType(type: string, node: JsonObject): Part {
    switch (type) {
      case 'string':
        return { kind: 'string', limits: node };
      case 'number':
      case 'integer':
        return { kind: 'number', limits: node, isWhole: type === 'integer' };
      case 'object':
        return this.object(node);
      case 'array':
        return this.array(node);
      case 'boolean':
      case 'null':
        return { kind: type };
      default:
        // An invalid type, in a schema stored before types were validated.
        return { kind: 'missing' };
    }
  }

  private object(node: JsonObject): ObjectPart {
    this.inner(node, 'propertyNames');
    const needed = [...entriesOf(node.dependencies), ...entriesOf(node.dependentRequired)];
    const patterns = this.map(node, 'patternProperties');
    const neededSchemas = [...this.map(node, 'dependencies'), ...this.map(node, 'dependentSchemas')];
    return {
      kind: 'object',
      limits: node,
      properties: new Map(this.map(node, 'properties')),
      patterns: new Map(patterns.map(([name, schema]) => [name, { matches: boundedPattern(name), schema }])),
      rest: this.constraintOf(node, 'additionalProperties'),
      unevaluated: this.constraintOf(node, 'unevaluatedProperties'),
      required: new Set(textsOf(node.required)),
      neededNames: new Map(
        needed.flatMap(([name, names]) =>
          Array.isArray(names) && names.length > 0 ? [[name, new Set(textsOf(names))]] : [],
        ),
      ),
      neededSchemas: new Map(neededSchemas),
    };
  }

  /** The keywords depend on the draft. */
  private array(node: JsonObject): ArrayPart {
    const first = Array.isArray(node.prefixItems)
      ? this.list(node, 'prefixItems')
      : Array.isArray(node.items)
        ? this.list(node, 'items')
        : [];
    const items = this.constraintOf(node, 'items');
    const isForRest = Array.isArray(node.prefixItems) || (items?.kind === 'none' && this.references.draft.year > 2019);
    return {
      kind: 'array',
      limits: node,
      first,
      each: isForRest ? undefined : items,
      rest: isForRest ? items : this.constraintOf(node, 'additionalItems'),
      unevaluated: this.constraintOf(node, 'unevaluatedItems'),
      contains: this.constraintOf(node, 'contains'),
    };
  }

  /** Also returns undefined for a schema that accepts everything. */
  private constraintOf(node: JsonObject, keyword: string): Shape | undefined {
    const inner = this.inner(node, keyword);
    return inner?.kind === 'any' ? undefined : inner;
  }

  private inner(node: JsonObject, keyword: string): Shape | undefined {
    const schema = node[keyword];
    return isSchema(schema) ? this.within([keyword], schema) : undefined;
  }

  private combined(node: JsonObject, keyword: string, by: CombinedPart['by']): Part {
    const all = this.list(node, keyword);
    const members = [...new Map(all.map((each) => [fingerprintOf(each.source.schema), each])).values()];
    return { kind: 'combined', by, members, isSingle: all.length === 1 };
  }

  private list(node: JsonObject, keyword: string): Shape[] {
    const schemas = (node[keyword] as readonly unknown[]).filter(isSchema);
    return schemas.map((schema, index) => this.within([keyword, index], schema));
  }

  private map(node: JsonObject, keyword: string): [string, Shape][] {
    const schemas = entriesOf(node[keyword]).filter((entry): entry is [string, JsonSchema] => isSchema(entry[1]));
    return schemas.map(([name, schema]) => [name, this.within([keyword, name], schema)]);
  }

  private within(steps: readonly (string | number)[], schema: JsonSchema): Shape {
    this.path.push(...steps);
    const shape = this.of(schema);
    this.path.length -= steps.length;
    return shape;
  }

  private reference(reference: string, from: JsonObject): Part {
    const schema = this.references.find(reference, from);
    if (schema !== undefined) return { kind: 'reference', target: this.targetOf(schema, reference) };
    if (/^https?:/.test(reference)) return { kind: 'elsewhere', address: reference };
    if (this.isNew) throw new InvalidSchema(`${this.keywordPath('$ref')}: there is no schema ${reference}`);
    return { kind: 'missing' };
  }

  private targetOf(schema: JsonSchema, reference: string): Target {
    const target = this.targets.get(schema) ?? { schema, reference, shape: undefined };
    if (!this.targets.has(schema)) this.pending.push(target);
    this.targets.set(schema, target);
    return target;
  }
}

function textsOf(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((each) => typeof each === 'string') : [];
}
