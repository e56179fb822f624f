import { RawNumber, writeJson } from '../../http/json-text.ts';
import { isObject } from '../json/node.ts';
import { InvalidSchema } from '../schema-format.ts';
import { type Definition, definitionsIn } from './definitions.ts';
import { javaNumber } from './java-values.ts';
import { readAvroText } from './read-text.ts';
import { isSameType } from './same-type.ts';
import {
  type AvroEnum,
  type AvroField,
  type AvroFixed,
  type AvroNamed,
  type AvroRecord,
  type AvroSchema,
  namespaceOf,
  type Primitive,
  type Properties,
  primitives,
  qualify,
  shortName,
} from './schema.ts';

/** Deeper schemas are rejected, because schema processing is recursive. */
const maxLevels = 200;

const namePattern = /^[A-Za-z_][A-Za-z0-9_]*$/;
const isPrimitive: ReadonlySet<unknown> = new Set(primitives);
/** The keys that Avro reserves in any type. All others are custom attributes. */
const typeFields = ['type', 'name', 'namespace', 'doc', 'aliases', 'fields', 'symbols', 'size', 'items', 'values'];
const fieldFields = ['name', 'type', 'doc', 'default', 'order', 'aliases'];

type Node = Readonly<Record<string, unknown>>;

/**
 * Parses a schema. `names` supplies the referenced types, and receives the schema's own. `isStrict` also validates
 * namespaces, which older Avro libraries did not. Throws InvalidSchema.
 */
export function readAvroSchema(text: string, names: Map<string, AvroNamed>, isStrict = false): AvroSchema {
  const schema = readAvroText(text);
  return new SchemaReader(names, schema, isStrict).read(schema, '', 0);
}

class SchemaReader {
  private readonly names: Map<string, AvroNamed>;
  private readonly root: unknown;
  private readonly isStrict: boolean;
  /** Computed lazily, because few schemas have forward references. */
  private definitions: ReadonlyMap<string, Definition> | undefined;
  /** Types parsed early because of a forward reference. */
  private readonly parsedEarly = new Map<unknown, AvroSchema>();

  constructor(names: Map<string, AvroNamed>, whole: unknown, isStrict: boolean) {
    this.isStrict = isStrict;
    this.names = names;
    this.root = whole;
  }

  read(node: unknown, namespace: string, level: number): AvroSchema {
    if (level > maxLevels) throw new InvalidSchema(`the schema has more than ${maxLevels} levels`);
    if (typeof node === 'string') return this.named(node, namespace, level);
    if (Array.isArray(node)) return this.union(node, namespace, level);
    if (!isObject(node)) throw new InvalidSchema(`no schema: ${quoted(node)}`);
    const known = this.parsedEarly.get(node);
    if (known !== undefined) return known;
    const { type } = node;
    if (type === 'record' || type === 'error') return this.record(node, namespace, level);
    if (type === 'enum') return this.enum(node, namespace);
    if (type === 'fixed') return this.fixed(node, namespace);
    if (type === 'array' || type === 'map') return this.collection(node, type, namespace, level);
    if (isPrimitive.has(type)) return { kind: type as Primitive, properties: extraProperties(node, typeFields) };
    if (type === undefined) throw new InvalidSchema(`no type: ${quoted(node)}`);
    // {"type": {"type": "string"}} and {"type": "a.name"} mean the same as the inner type alone.
    return this.read(type, namespace, level + 1);
  }

  private named(name: string, namespace: string, level: number): AvroSchema {
    if (isPrimitive.has(name)) return { kind: name as Primitive, properties: {} };
    const fullName = qualify(name, namespace);
    const known = this.names.get(fullName) ?? this.names.get(name);
    if (known !== undefined) return known;
    this.definitions ??= definitionsIn(this.root);
    const definition = this.definitions.get(fullName);
    if (definition === undefined) throw new InvalidSchema(`undefined name: ${quoted(name)}`);
    const schema = this.read(definition.node, definition.namespace, level + 1);
    this.parsedEarly.set(definition.node, schema);
    return schema;
  }

  private union(nodes: readonly unknown[], namespace: string, level: number): AvroSchema {
    const branches = nodes.map((node) => this.read(node, namespace, level + 1));
    const seen = new Set<string>();
    for (const branch of branches) {
      if (branch.kind === 'union') throw new InvalidSchema('a union directly within a union');
      const name = 'name' in branch ? branch.name : branch.kind;
      if (seen.has(name)) throw new InvalidSchema(`duplicate in union: ${name}`);
      seen.add(name);
    }
    return { kind: 'union', branches };
  }

  private collection(node: Node, kind: 'array' | 'map', namespace: string, level: number): AvroSchema {
    const within = kind === 'array' ? 'items' : 'values';
    if (node[within] === undefined) throw new InvalidSchema(`${kind} has no ${within}: ${quoted(node)}`);
    const schema = this.read(node[within], namespace, level + 1);
    const properties = extraProperties(node, typeFields);
    return kind === 'array' ? { kind, items: schema, properties } : { kind, values: schema, properties };
  }

  private record(node: Node, namespace: string, level: number): AvroSchema {
    const isError = node.type === 'error';
    const record: AvroRecord = { kind: 'record', isError, ...this.nameOf(node, namespace), fields: [] };
    const known = this.names.get(record.name);
    if (known === undefined) this.names.set(record.name, record);
    if (!Array.isArray(node.fields)) throw new InvalidSchema(`record has no fields: ${record.name}`);
    const seen = new Set<string>();
    for (const each of node.fields) {
      const field = this.field(each, record, level);
      if (seen.has(field.name)) throw new InvalidSchema(`duplicate field ${field.name} in record ${record.name}`);
      seen.add(field.name);
      record.fields.push(field);
    }
    return known === undefined ? record : checkRedefinition(known, record);
  }

  private field(node: unknown, record: AvroRecord, level: number): AvroField {
    if (!isObject(node)) throw new InvalidSchema(`field of ${record.name} is not an object: ${quoted(node)}`);
    const name = checkedName(node.name);
    if (node.type === undefined) throw new InvalidSchema(`field ${name} of ${record.name} has no type`);
    const type = this.read(node.type, namespaceOf(record.name), level + 1);
    const order = typeof node.order === 'string' ? node.order.toLowerCase() : 'ascending';
    if (order !== 'ascending' && order !== 'descending' && order !== 'ignore')
      throw new InvalidSchema(`field ${name} of ${record.name} has an invalid order: ${quoted(node.order)}`);
    return {
      name,
      type,
      aliases: textsOf(node.aliases, `aliases of field ${name}`),
      doc: docOf(node),
      default: node.default === undefined ? undefined : { value: defaultOf(type, node.default) },
      order,
      properties: extraProperties(node, fieldFields),
    };
  }

  private enum(node: Node, namespace: string): AvroSchema {
    const named = this.nameOf(node, namespace);
    if (!Array.isArray(node.symbols)) throw new InvalidSchema(`enum has no symbols: ${named.name}`);
    const symbols = node.symbols.map(checkedName);
    if (new Set(symbols).size !== symbols.length) throw new InvalidSchema(`enum has a duplicate symbol: ${named.name}`);
    const fallback = node.default;
    if (fallback !== undefined && !symbols.includes(fallback as string))
      throw new InvalidSchema(`the default of enum ${named.name} is not one of its symbols: ${quoted(fallback)}`);
    return this.define({ kind: 'enum', ...named, symbols, default: fallback as string | undefined });
  }

  private fixed(node: Node, namespace: string): AvroSchema {
    const named = this.nameOf(node, namespace);
    const { size } = node;
    if (!Number.isSafeInteger(size) || (size as number) < 0)
      throw new InvalidSchema(`fixed ${named.name} has an invalid size: ${quoted(size)}`);
    return this.define({ kind: 'fixed', ...named, size: size as number });
  }

  private nameOf(node: Node, outer: string): Pick<AvroNamed, 'name' | 'aliases' | 'doc' | 'properties'> {
    if (typeof node.name !== 'string') throw new InvalidSchema(`no name in schema: ${quoted(node)}`);
    const namespace = typeof node.namespace === 'string' ? node.namespace : outer;
    const name = qualify(node.name, namespace);
    for (const part of this.isStrict ? name.split('.') : [shortName(name)]) checkedName(part);
    if (isPrimitive.has(name)) throw new InvalidSchema(`schemas may not be named after primitive types: ${name}`);
    const aliases = textsOf(node.aliases, `aliases of ${name}`).map((each) => qualify(each, namespaceOf(name)));
    const known = node.type === 'enum' ? [...typeFields, 'default'] : typeFields;
    return { name, aliases, doc: docOf(node), properties: extraProperties(node, known) };
  }

  private define(schema: AvroEnum | AvroFixed): AvroSchema {
    const known = this.names.get(schema.name);
    if (known !== undefined) return checkRedefinition(known, schema);
    this.names.set(schema.name, schema);
    return schema;
  }
}

/** Accepts an identical redefinition, and returns the first definition. */
function checkRedefinition(known: AvroNamed, schema: AvroNamed): AvroNamed {
  if (!isSameType(known, schema)) throw new InvalidSchema(`cannot define ${schema.name} again`);
  return known;
}

function checkedName(name: unknown): string {
  if (typeof name !== 'string' || !namePattern.test(name)) throw new InvalidSchema(`illegal name: ${quoted(name)}`);
  return name;
}

function textsOf(value: unknown, what: string): string[] {
  if (value === undefined) return [];
  if (Array.isArray(value) && value.every((each) => typeof each === 'string')) return value;
  throw new InvalidSchema(`${what} must be strings: ${quoted(value)}`);
}

function docOf({ doc }: Node): string | undefined {
  return typeof doc === 'string' ? doc : undefined;
}

function extraProperties(node: Node, known: readonly string[]): Properties {
  return Object.fromEntries(Object.entries(node).filter(([name]) => !known.includes(name)));
}

function quoted(value: unknown): string {
  const text = writeJson(value) ?? 'undefined';
  return text.length > 200 ? `${text.slice(0, 200)}…` : text;
}

/** A floating-point default may be a string, because JSON cannot otherwise express NaN. */
function defaultOf({ kind }: AvroSchema, value: unknown): unknown {
  if (kind !== 'float' && kind !== 'double') return value;
  const number = typeof value === 'string' ? javaNumber(value) : value instanceof RawNumber ? Number(value) : null;
  if (typeof number !== 'number') return value;
  return Number.isFinite(number) ? new RawNumber(String(number)) : number;
}
