import type { SeededRandom } from '../../../../support/samples/seeded-random.ts';

interface Field {
  name: string;
  number: number;
  label: '' | 'optional' | 'repeated' | 'required';
  type: string;
  /** The key type, if the field is a map. */
  key: string;
}

interface Message {
  name: string;
  fields: Field[];
  oneofs: { name: string; fields: Field[] }[];
  messages: Message[];
}

interface File {
  syntax: 'proto2' | 'proto3';
  package: string;
  messages: Message[];
  /** Whether maps are written in their compiled form, as lists of entries. */
  isExpanded: boolean;
  /** Types of the fields of the imported message. */
  imported: string[];
}

/** A .proto source, together with the `shared.proto` that it imports. */
export interface Sample {
  readonly schema: string;
  readonly references: Readonly<Record<string, string>>;
}

const numbers = ['int32', 'int64', 'uint32', 'uint64', 'sint32', 'sint64', 'bool'];
const others = ['fixed32', 'sfixed32', 'fixed64', 'sfixed64', 'float', 'double', 'string', 'bytes', 'string', 'bytes'];
const scalars = [...numbers, ...others];
const elsewhere = ['Kind', 'Kind', 'shop.shared.Part', 'google.protobuf.Timestamp'];

/** Random Protobuf schemas, each with a candidate for its next version. */
export class ProtobufPairs {
  private readonly random: SeededRandom;
  private lastNumber = 0;

  constructor(random: SeededRandom) {
    this.random = random;
  }

  next(): { before: Sample; after: Sample } {
    this.lastNumber = 0;
    const before: File = {
      syntax: this.one(['proto3', 'proto3', 'proto2']),
      package: this.one(['shop', 'shop', 'shop.orders', '']),
      messages: ['Order', 'Item', 'Buyer'].slice(0, 1 + this.random.below(3)).map((name) => this.message(name, 0)),
      isExpanded: this.random.oneIn(4),
      imported: this.some(3, () => this.one(scalars)),
    };
    const after = structuredClone(before);
    for (let count = this.random.below(4); count >= 0; count--) this.change(after);
    return { before: sampleOf(before), after: sampleOf(after) };
  }

  private one<Item>(items: readonly Item[]): Item {
    return items[this.random.below(items.length)]!;
  }

  private some<Item>(max: number, make: () => Item): Item[] {
    return Array.from({ length: this.random.below(max + 1) }, make);
  }

  private message(name: string, level: number): Message {
    const inner = level > 1 ? [] : ['Line', 'Note', 'Order'].slice(0, this.random.below(4 - level));
    return {
      name,
      fields: this.some(5, () => this.field()),
      oneofs: this.some(2, () => ({
        name: this.newName('choice'),
        fields: [this.inOneof(), ...this.some(2, () => this.inOneof())],
      })),
      messages: inner.map((each) => this.message(each, level + 1)),
    };
  }

  private newName(start: string): string {
    return `${start}_${++this.lastNumber}`;
  }

  private field(): Field {
    const name = this.newName('field');
    const field: Field = { name, number: this.lastNumber, label: '', type: this.type(), key: '' };
    if (this.random.oneIn(6)) field.key = this.one(['string', 'int32', 'int64', 'sint32', 'bool']);
    else field.label = this.one(['', '', 'optional', 'repeated', 'repeated', 'required']);
    return field;
  }

  private inOneof(): Field {
    return { ...this.field(), label: '', key: '' };
  }

  private type(): string {
    return this.one([
      this.one(scalars),
      this.one(scalars),
      this.one(numbers),
      this.one(['Order', 'Item', 'Line', 'Note', ...elsewhere]),
    ]);
  }

  private change(file: File): void {
    const all = allMessages(file.messages);
    const message = this.one(all);
    const field = this.one([...message.fields, ...message.oneofs.flatMap(({ fields }) => fields), this.field()]);
    const oneof = message.oneofs.length === 0 ? undefined : this.one(message.oneofs);
    const edits: (() => void)[] = [
      () => void (field.type = this.type()),
      () => void (field.type = this.type()),
      () => void (field.label = this.one(['', 'optional', 'repeated', 'required'])),
      () => void (field.name = this.newName('renamed')),
      () => void (field.key = field.key === '' ? 'string' : this.one(['int32', 'int64', 'string', ''])),
      () => void remove(message, field),
      () => void remove(message, field),
      () => void message.fields.push(this.field()),
      () => void oneof?.fields.push(this.inOneof()),
      () => void message.oneofs.push({ name: this.newName('choice'), fields: [this.inOneof()] }),
      () => void (oneof !== undefined && (oneof.name = this.newName('choice'))),
      () => void (message.oneofs = message.oneofs.filter((each) => each !== oneof)),
      () => this.move(message, field),
      () => this.move(message, field),
      () => void (message.messages = message.messages.slice(1)),
      () =>
        void (message.messages = [
          this.message('Extra', 2),
          ...message.messages.filter(({ name }) => name !== 'Extra'),
        ]),
      () => void (file.isExpanded = !file.isExpanded),
      () => void (file.imported = this.some(3, () => this.one(scalars))),
      () => void (this.random.oneIn(5) && (file.package = this.one(['shop', 'store']))),
      () => void (this.random.oneIn(3) && file.messages.length > 1 && file.messages.pop()),
    ];
    this.one(edits)();
  }

  /** Moves a field into or out of a oneof. */
  private move(message: Message, field: Field): void {
    const isWithin = message.oneofs.some(({ fields }) => fields.includes(field));
    if (!remove(message, field)) return;
    field.key = '';
    field.label = '';
    if (isWithin && !this.random.oneIn(3)) return void message.fields.push(field);
    if (message.oneofs.length > 0 && !this.random.oneIn(3)) return void this.one(message.oneofs).fields.push(field);
    message.oneofs.push({
      name: this.newName('choice'),
      fields: [field, ...message.fields.splice(0, this.random.below(2))],
    });
  }
}

function remove(message: Message, field: Field): boolean {
  const lists = [message.fields, ...message.oneofs.map(({ fields }) => fields)];
  const list = lists.find((each) => each.includes(field));
  list?.splice(list.indexOf(field), 1);
  message.oneofs = message.oneofs.filter(({ fields }) => fields.length > 0);
  return list !== undefined;
}

function allMessages(messages: readonly Message[]): Message[] {
  return messages.flatMap((each) => [each, ...allMessages(each.messages)]);
}

function sampleOf(file: File): Sample {
  const shared = file.imported.map((type, index) => `  ${type} part_${index} = ${index + 1};\n`).join('');
  const schema = [
    `syntax = "${file.syntax}";`,
    ...(file.package === '' ? [] : [`package ${file.package};`]),
    'import "shared.proto";',
    'import "google/protobuf/timestamp.proto";',
    ...file.messages.flatMap((message) => linesOf(message, file, [file.messages.map(({ name }) => name)])),
    'enum Kind { KIND_NONE = 0; KIND_SOME = 1; }',
  ].join('\n');
  return {
    schema: `${schema}\n`,
    references: { 'shared.proto': `syntax = "proto3";\npackage shop.shared;\nmessage Part {\n${shared}}\n` },
  };
}

/** `scopes`: the names of messages that can be used here. */
function linesOf(message: Message, file: File, scopes: readonly string[][]): string[] {
  const known = [...scopes, message.messages.map(({ name }) => name)];
  const entries: string[] = [];
  const typeOf = ({ type }: Field): string =>
    scalars.includes(type) || elsewhere.includes(type) || known.some((names) => names.includes(type)) ? type : 'string';
  const line = (field: Field, isWithin: boolean): string => {
    const { name, number, key } = field;
    const type = typeOf(field);
    if (key !== '' && !isWithin) {
      if (!file.isExpanded) return `map<${key}, ${type}> ${name} = ${number};`;
      const entry = `${name.charAt(0).toUpperCase()}${name.slice(1).replace('_', '')}Entry`;
      const optional = file.syntax === 'proto2' ? 'optional ' : '';
      entries.push(
        `message ${entry} { option map_entry = true; ${optional}${key} key = 1; ${optional}${type} value = 2; }`,
      );
      return `repeated ${entry} ${name} = ${number};`;
    }
    const isPlain = isWithin || (file.syntax === 'proto3' && (field.label === 'required' || field.label === ''));
    return `${isPlain ? '' : `${field.label || 'optional'} `}${type} ${name} = ${number};`;
  };
  const inner = [
    ...message.fields.map((field) => line(field, false)),
    ...message.oneofs.flatMap(({ name, fields }) => [
      `oneof ${name} {`,
      ...fields.map((each) => `  ${line(each, true)}`),
      '}',
    ]),
    ...message.messages.flatMap((each) => linesOf(each, file, known)),
    ...entries,
  ];
  return [`message ${message.name} {`, ...inner.map((each) => `  ${each}`), '}'];
}
