import type { Incompatibility } from '../schema-format.ts';
import type { Definitions } from './definitions.ts';
import { type Field, isMapEntry, type Label, type Message } from './model.ts';
import { type Definition, nameIn } from './name-table.ts';

/** Groups of wire-compatible scalar types. */
const sameForm = [
  ['int32', 'uint32', 'int64', 'uint64', 'bool', 'enum'],
  ['sint32', 'sint64'],
  ['string', 'bytes'],
  ['fixed32', 'sfixed32'],
  ['fixed64', 'sfixed64'],
  ['float'],
  ['double'],
];
const formOf: ReadonlyMap<string, string> = new Map(
  sameForm.flatMap((types) => types.map((type) => [type, types[0]!] as const)),
);

/**
 * The reasons why the reader schema could misread the writer's data. The rules follow Confluent's registry even where
 * Protobuf's guide differs, so that any change accepted there is accepted here.
 */
export function protobufIncompatibilities(reader: Definitions, writer: Definitions): Incompatibility[] {
  const comparison = new Comparison(reader, writer);
  comparison.all();
  return comparison.found;
}

/** A type reference, resolved in `scope`. */
interface TypeUsage {
  readonly type: string;
  readonly keyType: string | null;
  readonly label: Label | null;
  readonly scope: string;
}

/** Messages with their full names. */
interface NamedMessage {
  readonly message: Message;
  readonly fullName: string;
}

interface Pair {
  readonly reader: NamedMessage;
  readonly writer: NamedMessage;
  readonly path: string;
}

class Comparison {
  readonly found: Incompatibility[] = [];
  private readonly reader: Definitions;
  private readonly writer: Definitions;
  /** A work queue replaces recursion, because messages can reference each other to any depth. */
  private readonly queue: Pair[] = [];
  private readonly compared = new Map<Message, Set<Message>>();

  constructor(reader: Definitions, writer: Definitions) {
    this.reader = reader;
    this.writer = writer;
  }

  all(): void {
    const [reader, writer] = [this.reader.file, this.writer.file];
    if (reader.package !== writer.package) this.report('PACKAGE_CHANGED', '', `the package is not ${writer.package}`);
    this.messages(reader.messages, reader.package, writer.messages, writer.package, '');
    for (let pair = this.queue.pop(); pair !== undefined; pair = this.queue.pop()) this.message(pair);
  }

  private report(errorType: string, path: string, reason: string): void {
    this.found.push({ errorType, description: `#${path === '' ? '/' : path}: ${reason}` });
  }

  private messages(
    reader: readonly Message[],
    readerScope: string,
    writer: readonly Message[],
    writerScope: string,
    path: string,
  ): void {
    const own = new Map(reader.map((message) => [message.name, message]));
    for (const message of writer) {
      const { name } = message;
      const same = own.get(name);
      if (same !== undefined) {
        this.enqueue({
          reader: { message: same, fullName: nameIn(readerScope, name) },
          writer: { message, fullName: nameIn(writerScope, name) },
          path: `${path}/${name}`,
        });
      } else if (!isMapEntry(message)) this.report('MESSAGE_REMOVED', `${path}/${name}`, 'the message was removed');
    }
  }

  private enqueue(pair: Pair): void {
    const others = this.compared.get(pair.reader.message) ?? new Set();
    if (others.has(pair.writer.message)) return;
    this.compared.set(pair.reader.message, others.add(pair.writer.message));
    this.queue.push(pair);
  }

  private message({ reader, writer, path }: Pair): void {
    this.messages(reader.message.messages, reader.fullName, writer.message.messages, writer.fullName, path);
    const [now, before] = [membersOf(reader.message), membersOf(writer.message)];
    this.checkOneofs(reader.message, before, path);
    const isInUse = new Set(reader.message.oneofs.map(({ name }) => name));
    for (const { name, fields } of writer.message.oneofs)
      if (fields.some(({ number }) => now.has(number))) isInUse.add(name);
    for (const [number, { field, oneof }] of before) {
      const at = `${path}/${oneof === null ? '' : `${oneof}/`}${number}`;
      const next = now.get(number);
      if (next !== undefined) {
        this.types(usageOf(next.field, reader.fullName), usageOf(field, writer.fullName), `${path}/${number}`);
      } else if (oneof !== null) {
        // Removing a whole oneof is allowed.
        if (isInUse.has(oneof)) this.report('ONEOF_FIELD_REMOVED', at, `${field.name} was removed from the oneof`);
      } else if (field.label === 'required')
        this.report('REQUIRED_FIELD_REMOVED', at, `${field.name} was required and has been removed`);
    }
    for (const [number, { field }] of now) {
      if (field.label === 'required' && !before.has(number))
        this.report('REQUIRED_FIELD_ADDED', `${path}/${number}`, `${field.name} is new and required`);
    }
  }

  /** Oneof fields are mutually exclusive, but old data may set several fields that were independent then. */
  private checkOneofs(reader: Message, before: Members, path: string): void {
    for (const { name, fields } of reader.oneofs) {
      const known = fields.flatMap(({ number }) => before.get(number) ?? []);
      const single = known.filter(({ oneof }) => oneof === null).length;
      const oneofs = new Set(known.flatMap(({ oneof }) => oneof ?? [])).size;
      if (single + oneofs <= 1) continue;
      const errorType = single > 1 ? 'MULTIPLE_FIELDS_MOVED_TO_ONEOF' : 'FIELD_MOVED_TO_EXISTING_ONEOF';
      this.report(errorType, `${path}/${name}`, 'previously independent fields are now mutually exclusive');
    }
  }

  private types(reader: TypeUsage, writer: TypeUsage, path: string): void {
    const [now, before] = [asMap(reader, this.reader), asMap(writer, this.writer)];
    const [kind, kindBefore] = [kindOf(now, this.reader), kindOf(before, this.writer)];
    const change = `the type is ${typeText(now)}, and was ${typeText(before)}`;
    if (kind !== kindBefore) this.report('FIELD_KIND_CHANGED', path, change);
    else if (kind === 'map') {
      const [plain, plainBefore] = [bareUsage(now.type, now), bareUsage(before.type, before)];
      this.types(bareUsage(now.keyType!, now), bareUsage(before.keyType!, before), path);
      this.types(plain, plainBefore, path);
    } else if (kind === 'message') this.named(now, before, path, change);
    else this.scalars(now, before, path, change);
  }

  private scalars(reader: TypeUsage, writer: TypeUsage, path: string, change: string): void {
    const form = formOf.get(reader.type) ?? formOf.get('enum');
    const formBefore = formOf.get(writer.type) ?? formOf.get('enum');
    if (form !== formBefore) {
      this.report('FIELD_SCALAR_KIND_CHANGED', path, change);
      return;
    }
    const labels = [reader.label, writer.label];
    // Confluent's registry compares only explicit labels.
    if (form === formOf.get('string') || labels.includes(null) || reader.label === writer.label) return;
    this.report('FIELD_NUMERIC_LABEL_CHANGED', path, `the field is ${reader.label}, and was ${writer.label}`);
  }

  /** Compares names without the package, because schemas move between packages. */
  private named(reader: TypeUsage, writer: TypeUsage, path: string, change: string): void {
    const type = this.reader.find(reader.type, reader.scope);
    const typeBefore = this.writer.find(writer.type, writer.scope);
    if (type?.message == null || typeBefore?.message == null) {
      if (reader.type !== writer.type) this.report('FIELD_NAMED_TYPE_CHANGED', path, change);
      return;
    }
    const [name, nameBefore] = [localName(type), localName(typeBefore)];
    if (name !== nameBefore) {
      this.report('FIELD_NAMED_TYPE_CHANGED', path, change);
      return;
    }
    // Messages of the two schemas themselves are compared anyway.
    if (type.file === '' && typeBefore.file === '') return;
    this.enqueue({
      reader: { message: type.message, fullName: type.fullName },
      writer: { message: typeBefore.message, fullName: typeBefore.fullName },
      path: `/${name.replaceAll('.', '/')}`,
    });
  }
}

interface Member {
  readonly field: Field;
  readonly oneof: string | null;
}

/** All fields by their numbers. Groups are not compared. */
type Members = ReadonlyMap<number, Member>;

function membersOf({ fields, oneofs }: Message): Members {
  const members = new Map<number, Member>(fields.map((field) => [field.number, { field, oneof: null }]));
  for (const oneof of oneofs) for (const field of oneof.fields) members.set(field.number, { field, oneof: oneof.name });
  return members;
}

function usageOf({ type, keyType, label }: Field, scope: string): TypeUsage {
  return { type, keyType, label, scope };
}

function bareUsage(type: string, { scope }: TypeUsage): TypeUsage {
  return { type, keyType: null, label: null, scope };
}

/** Some clients send a map as its repeated entry message. */
function asMap(used: TypeUsage, definitions: Definitions): TypeUsage {
  if (used.keyType !== null || formOf.has(used.type)) return used;
  const found = definitions.find(used.type, used.scope);
  if (found?.message == null || !isMapEntry(found.message)) return used;
  const [key, value] = ['key', 'value'].map((wanted) => found.message!.fields.find(({ name }) => name === wanted));
  if (key === undefined || value === undefined) return used;
  return { type: value.type, keyType: key.type, label: null, scope: found.fullName };
}

function kindOf({ type, keyType, scope }: TypeUsage, definitions: Definitions): 'map' | 'scalar' | 'message' {
  if (keyType !== null) return 'map';
  return formOf.has(type) || definitions.find(type, scope)?.enum != null ? 'scalar' : 'message';
}

function typeText({ type, keyType }: TypeUsage): string {
  return keyType === null ? type : `map<${keyType}, ${type}>`;
}

/** Without its package. */
function localName({ fullName, package: pkg }: Definition): string {
  return pkg === '' ? fullName : fullName.slice(pkg.length + 1);
}
