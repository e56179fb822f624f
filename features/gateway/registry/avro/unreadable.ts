import { type Incompatibility, StepBudget } from '../schema-format.ts';
import {
  type AvroEnum,
  type AvroField,
  type AvroNamed,
  type AvroRecord,
  type AvroSchema,
  type AvroUnion,
  shortName,
} from './schema.ts';

/** For each reader type, the writer types that can be promoted to it. */
const promoted: Readonly<Record<string, readonly string[]>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
};

/**
 * The reasons why the reader schema cannot read the writer's data under Avro's resolution rules. Throws TooManySteps.
 */
export function avroIncompatibilities(
  reader: AvroSchema,
  writer: AvroSchema,
  steps = new StepBudget(),
): Incompatibility[] {
  const reasons: Incompatibility[] = [];
  new Comparison(steps).reads(reader, writer, '/', reasons);
  return reasons;
}

/** Reasons are added to `into`; null if only the result matters. */
type Reasons = Incompatibility[] | null;

/**
 * Records can be recursive and reused, so each pair is compared at most once for the reasons and once for the result.
 */
class Comparison {
  readonly #results = new Map<AvroRecord, Map<AvroRecord, boolean>>();
  readonly #reported = new Set<AvroRecord>();
  readonly #steps: StepBudget;

  constructor(steps: StepBudget) {
    this.#steps = steps;
  }

  reads(reader: AvroSchema, writer: AvroSchema, path: string, into: Reasons): boolean {
    this.#steps.take(1);
    if (writer.kind === 'union') {
      return all(writer.branches, into, (branch, index) =>
        reader.kind === 'union'
          ? this.#branchFor(reader, branch, childPath(path, index), into)
          : this.reads(reader, branch, path, into),
      );
    }
    if (reader.kind === 'union') return this.#branchFor(reader, writer, path, into);
    if (reader.kind === writer.kind) return this.#sameKind(reader, writer, path, into);
    if (promoted[reader.kind]?.includes(writer.kind)) return true;
    return reportMismatch(
      'TYPE_MISMATCH',
      path,
      `reads ${reader.kind}, and the old schema writes ${writer.kind}`,
      into,
    );
  }

  #sameKind(reader: AvroSchema, writer: AvroSchema, path: string, into: Reasons): boolean {
    if (reader.kind === 'array' && writer.kind === 'array')
      return this.reads(reader.items, writer.items, childPath(path, 'items'), into);
    if (reader.kind === 'map' && writer.kind === 'map')
      return this.reads(reader.values, writer.values, childPath(path, 'values'), into);
    if (reader.kind === 'record' && writer.kind === 'record') return this.#records(reader, writer, path, into);
    if (reader.kind === 'enum' && writer.kind === 'enum') {
      this.#steps.take(reader.symbols.length + writer.symbols.length);
      const isSame = isSameName(reader, writer, path, into);
      return hasSymbols(reader, writer, path, into) && isSame;
    }
    if (reader.kind !== 'fixed' || writer.kind !== 'fixed') return true;
    const isSame = isSameName(reader, writer, path, into);
    if (reader.size === writer.size) return isSame;
    const reason = `has ${reader.size} bytes, and ${writer.size} in the old schema`;
    return reportMismatch('FIXED_SIZE_MISMATCH', childPath(path, 'size'), reason, into);
  }

  #branchFor(reader: AvroUnion, writer: AvroSchema, path: string, into: Reasons): boolean {
    if (reader.branches.some((branch) => this.reads(branch, writer, path, null))) return true;
    const type = 'name' in writer ? writer.name : writer.kind;
    const reason = `is a union without a branch that reads ${type} of the old schema`;
    return reportMismatch('MISSING_UNION_BRANCH', path, reason, into);
  }

  #records(reader: AvroRecord, writer: AvroRecord, path: string, into: Reasons): boolean {
    // Fast path: most pairs of union branches have different names.
    if (into === null && !isSameName(reader, writer, path, null)) return false;
    const responses = this.#results.get(reader) ?? new Map<AvroRecord, boolean>();
    this.#results.set(reader, responses);
    const known = responses.get(writer);
    if (known !== undefined && (into === null || this.#reported.has(reader))) return known;
    // If the same pair occurs again inside itself, it counts as readable.
    responses.set(writer, true);
    if (into !== null) this.#reported.add(reader);
    this.#steps.take(writer.fields.length);
    const written = new Map(writer.fields.map((field) => [field.name, field]));
    const isSame = isSameName(reader, writer, path, into);
    const fieldsAreRead = all(reader.fields, into, (field, index) => {
      const at = childPath(childPath(path, 'fields'), index);
      const source = sourceOf(field, written);
      if (source !== undefined) return this.reads(field.type, source.type, childPath(at, 'type'), into);
      if (field.default !== undefined) return true;
      const reason = `(field ${field.name}) has no default, and the old schema lacks it`;
      return reportMismatch('READER_FIELD_MISSING_DEFAULT_VALUE', at, reason, into);
    });
    responses.set(writer, isSame && fieldsAreRead);
    return isSame && fieldsAreRead;
  }
}

/** Whether `holds` is true for all items. If reasons are collected, every item is checked. */
function all<Item>(items: readonly Item[], into: Reasons, holds: (item: Item, index: number) => boolean): boolean {
  if (into === null) return items.every(holds);
  return items.map(holds).every((each) => each);
}

function sourceOf(field: AvroField, written: ReadonlyMap<string, AvroField>): AvroField | undefined {
  for (const name of [field.name, ...field.aliases]) {
    const source = written.get(name);
    if (source !== undefined) return source;
  }
  return undefined;
}

/** Compares names without their namespaces. */
function isSameName(reader: AvroNamed, writer: AvroNamed, path: string, into: Reasons): boolean {
  if (shortName(reader.name) === shortName(writer.name) || reader.aliases.includes(writer.name)) return true;
  if (into === null) return false;
  const reason = `is ${reader.name}, and ${writer.name} in the old schema`;
  return reportMismatch('NAME_MISMATCH', childPath(path, 'name'), reason, into);
}

function hasSymbols(reader: AvroEnum, writer: AvroEnum, path: string, into: Reasons): boolean {
  const known = new Set(reader.symbols);
  const missing = writer.symbols.filter((symbol) => !known.has(symbol));
  if (missing.length === 0 || reader.default !== undefined) return true;
  const reason = `lacks symbols of the old schema, and has no default: ${missing.join(', ')}`;
  return reportMismatch('MISSING_ENUM_SYMBOLS', childPath(path, 'symbols'), reason, into);
}

function reportMismatch(errorType: string, path: string, reason: string, into: Reasons): false {
  into?.push({ errorType, description: `${path} in the new schema ${reason}` });
  return false;
}

function childPath(path: string, step: string | number): string {
  return path === '/' ? `/${step}` : `${path}/${step}`;
}
