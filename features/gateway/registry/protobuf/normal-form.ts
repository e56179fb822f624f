import type { Definitions } from './definitions.ts';
import {
  type Enum,
  type EnumValue,
  type Extension,
  type Field,
  fieldsOf,
  type Group,
  isMapEntry,
  itemsOf,
  jsonName,
  type Message,
  type OneOf,
  type Option,
  type OptionValue,
  type ProtoFile,
  type Range,
  type Reserved,
  type Service,
} from './model.ts';
import { nameIn } from './name-table.ts';
import { isScalar, parseInteger, parseReal } from './scalars.ts';

/**
 * Normalizes a file, so that its source, its descriptor and the text that clients print from that all compare equal.
 * Message order is preserved, because records refer to messages by index.
 */
export function normalForm(definitions: Definitions): ProtoFile {
  return new Normalizer(definitions).file();
}

class Normalizer {
  private readonly definitions: Definitions;

  constructor(definitions: Definitions) {
    this.definitions = definitions;
  }

  file(): ProtoFile {
    const { file } = this.definitions;
    const scope = file.package;
    const imports = new Map(file.imports.map((each) => [`${each.kind} ${each.name}`, each]));
    return {
      ...file,
      syntax: file.syntax === 'proto2' ? null : file.syntax,
      imports: sortedBy([...imports.values()], ({ name }) => name),
      options: this.options(file.options, scope),
      ...this.types(file, scope),
      services: file.services.map((each) => this.service(each, nameIn(scope, each.name))),
    };
  }

  /** Normalizes the definitions that both files and messages can contain. */
  private types(of: Pick<Message, 'messages' | 'enums' | 'extensions'>, scope: string) {
    return {
      messages: of.messages
        .filter((each) => !isMapEntry(each))
        .map((each) => this.message(each, nameIn(scope, each.name))),
      enums: of.enums.map((each) => this.enum(each, nameIn(scope, each.name))),
      extensions: this.extensions(of.extensions, scope),
    };
  }

  private message(message: Message, scope: string): Message {
    const oneofs = message.oneofs
      .filter(({ fields }) => fields.length > 0)
      .map((oneof): OneOf => {
        const options = this.options(oneof.options, scope);
        return {
          ...oneof,
          options,
          fields: this.fields(oneof.fields, scope),
          groups: this.groups(oneof.groups, scope),
        };
      });
    return {
      name: message.name,
      reserved: splitReserved(message.reserved),
      options: this.options(message.options, scope),
      fields: this.fields(message.fields, scope),
      oneofs: sortedBy(oneofs, ({ fields }) => fields[0]!.number),
      groups: this.groups(message.groups, scope),
      extensionRanges: sortedBy(
        message.extensionRanges.flatMap(({ ranges, options }) =>
          ranges.map((range) => ({ ranges: [plainRange(range)], options: this.options(options, scope) })),
        ),
        ({ ranges }) => firstOf(ranges[0]!),
      ),
      ...this.types(message, scope),
    };
  }

  private groups(groups: readonly Group[], scope: string): Group[] {
    const normal = groups.map((group) => ({
      ...group,
      message: this.message(group.message, nameIn(scope, group.message.name)),
    }));
    return sortedBy(normal, ({ number }) => number);
  }

  private fields(fields: readonly Field[], scope: string): Field[] {
    const normal = fields.map((field): Field => {
      const options = this.options(
        field.options.filter((option) => !isDefaultJsonName(option, field.name)),
        scope,
      );
      return { ...field, ...this.type(field, scope), options };
    });
    return sortedBy(normal, ({ number }) => number);
  }

  /** Fully qualifies types, and turns repeated entry messages back into maps. */
  private type(field: Field, scope: string): Pick<Field, 'type' | 'keyType' | 'label'> {
    const { type, keyType, label } = field;
    if (isScalar(type)) return { type, keyType, label };
    const found = this.definitions.type(type, scope);
    if (keyType === null && found.message !== null && isMapEntry(found.message)) {
      const [key, value] = ['key', 'value'].map((wanted) => found.message!.fields.find(({ name }) => name === wanted));
      if (key !== undefined && value !== undefined)
        return this.type({ ...value, keyType: key.type, label: null }, found.fullName);
    }
    return { type: `.${found.fullName}`, keyType, label };
  }

  private extensions(extensions: readonly Extension[], scope: string): Extension[] {
    const byExtended = new Map<string, Field[]>();
    for (const { extended, fields } of extensions) {
      const fullName = `.${this.definitions.type(extended, scope).fullName}`;
      byExtended.set(fullName, [...(byExtended.get(fullName) ?? []), ...fields]);
    }
    return Array.from(byExtended, ([extended, fields]) => ({ extended, fields: this.fields(fields, scope) }));
  }

  private enum({ name, reserved, options, values }: Enum, scope: string): Enum {
    const normal = values.map((value): EnumValue => ({ ...value, options: this.options(value.options, scope) }));
    const byName = sortedBy(normal, (value) => value.name);
    return {
      name,
      reserved: splitReserved(reserved),
      options: this.options(options, scope),
      values: sortedBy(byName, ({ number }) => number),
    };
  }

  private service(service: Service, scope: string): Service {
    return {
      ...service,
      options: this.options(service.options, scope),
      methods: service.methods.map((method) => ({
        ...method,
        input: `.${this.definitions.type(method.input, scope).fullName}`,
        output: `.${this.definitions.type(method.output, scope).fullName}`,
        options: this.options(method.options, scope),
      })),
    };
  }

  /** Sorts options by name, and merges those that set fields of the same option. */
  private options(options: readonly Option[], scope: string): Option[] {
    const found = new Map<string, Option[]>();
    for (const each of options) {
      const option = this.option(each, scope);
      const same = found.get(nameOf(option));
      if (same === undefined) found.set(nameOf(option), [option]);
      else same.push(option);
    }
    return sortedBy([...found], ([name]) => name).flatMap(([name, same]) => {
      const extension = same[0]!.name[0]!.isExtension ? this.definitions.extension(`.${name}`, '') : undefined;
      const field = name === 'features' ? features : extension?.field;
      if (field === undefined || field.label === 'repeated') return same;
      const values = same.map(({ value }) => value);
      return [{ name: same[0]!.name, value: this.merged(field, extension?.scope ?? '', values) }];
    });
  }

  private option({ name, value }: Option, scope: string): Option {
    const [first, ...more] = name;
    const normal = this.value(value, scope);
    const extension = first!.isExtension ? this.definitions.extension(first!.name, scope) : undefined;
    if (first!.isExtension && extension === undefined) return { name, value: normal };
    const whole = more.reduceRight<OptionValue>((inner, part) => {
      const key = part.isExtension ? this.key(`[${part.name}]`, scope) : part.name;
      return { kind: 'map', entries: new Map([[key, inner]]) };
    }, normal);
    return { name: [extension === undefined ? first! : { name: extension.fullName, isExtension: true }], value: whole };
  }

  /** The names of extensions are in brackets. */
  private key(written: string, scope: string): string {
    const extension = written.startsWith('[') ? this.definitions.extension(written.slice(1, -1), scope) : undefined;
    return extension === undefined ? written : `[${extension.fullName}]`;
  }

  /** Merges the values of a field that was set several times. */
  private merged(field: Field | undefined, scope: string, values: readonly OptionValue[]): OptionValue {
    const last = values.at(-1)!;
    if (values.length === 1) return last;
    if (field === undefined || field.label === 'repeated' || field.keyType !== null) {
      const items = new Map(values.flatMap(itemsOf).map((item) => [textOf(item), item]));
      return items.size === 1 ? [...items.values()][0]! : { kind: 'list', items: [...items.values()] };
    }
    const all = new Map<string, OptionValue[]>();
    for (const value of values) {
      if (value.kind !== 'map') return last;
      for (const [key, each] of value.entries) {
        const before = all.get(key);
        if (before === undefined) all.set(key, [each]);
        else before.push(each);
      }
    }
    const type = this.definitions.find(field.type, scope);
    const members = type?.message == null ? [] : fieldsOf(type.message);
    const entries = Array.from(all, ([key, each]): [string, OptionValue] => {
      const member = members.find(({ name }) => name === key);
      return [key, this.merged(member, type?.fullName ?? '', each)];
    });
    return sortedMap(new Map(entries));
  }

  private value(value: OptionValue, scope: string): OptionValue {
    if (value.kind === 'word') return { kind: 'word', word: numberText(value.word) };
    if (value.kind === 'text') return value;
    if (value.kind === 'list') return { kind: 'list', items: value.items.map((item) => this.value(item, scope)) };
    const entries = new Map<string, OptionValue>();
    for (const [key, each] of value.entries) {
      const items = itemsOf(this.value(each, scope));
      const name = this.key(key, scope);
      if (items.length > 0 && !entries.has(name))
        entries.set(name, items.length === 1 ? items[0]! : { kind: 'list', items });
    }
    return sortedMap(entries);
  }
}

/** The option with the features of an edition. */
const features: Field = {
  name: 'features',
  number: 0,
  label: null,
  type: '.google.protobuf.FeatureSet',
  keyType: null,
  options: [],
};

function nameOf({ name }: Option): string {
  return name.map((part) => part.name).join('.');
}

/** Descriptors include `json_name` even when it is the default. */
function isDefaultJsonName({ name, value }: Option, field: string): boolean {
  if (name.length !== 1 || name[0]!.name !== 'json_name' || name[0]!.isExtension) return false;
  return value.kind === 'text' && value.text === jsonName(field);
}

function sortedMap(entries: ReadonlyMap<string, OptionValue>): OptionValue {
  return { kind: 'map', entries: new Map(sortedBy([...entries], ([key]) => key)) };
}

/** A stable sort. */
function sortedBy<Item>(items: readonly Item[], keyOf: (item: Item) => string | number): Item[] {
  return items.toSorted((a, b) => {
    const [first, second] = [keyOf(a), keyOf(b)];
    return first < second ? -1 : first > second ? 1 : 0;
  });
}

/** Sorts the reservations, with one number, range or name per statement. */
function splitReserved(reserved: readonly (readonly Reserved[])[]): Reserved[][] {
  const all = reserved.flat();
  const numbers = all.filter((each) => typeof each !== 'string').map(plainRange);
  const names = all.filter((each) => typeof each === 'string').toSorted();
  return [...sortedBy(numbers, firstOf), ...names].map((each) => [each]);
}

function plainRange(range: number | Range): number | Range {
  return typeof range !== 'number' && range.first === range.last ? range.first : range;
}

function firstOf(range: number | Range): number {
  return typeof range === 'number' ? range : range.first;
}

function numberText(word: string): string {
  const whole = parseInteger(word);
  if (whole !== undefined) return `${whole}`;
  const real = /^-?[\d.]/.test(word) ? parseReal(word) : undefined;
  return real === undefined ? word : `${real}`;
}

function textOf(value: OptionValue): string {
  if (value.kind === 'text') return JSON.stringify(value.text);
  if (value.kind === 'word') return value.word;
  if (value.kind === 'list') return `[${value.items.map(textOf).join()}]`;
  return `{${Array.from(value.entries, ([key, each]) => `${key}:${textOf(each)}`).join()}}`;
}
