import {
  type Draft,
  type Enum,
  type Extension,
  type Field,
  type Group,
  itemsOf,
  type Label,
  lastEnumNumber,
  lastFieldNumber,
  type Message,
  type Method,
  newMessage,
  type OneOf,
  type Option,
  type OptionPart,
  type OptionValue,
  type ProtoFile,
  type Range,
  type Reserved,
  type Service,
} from './model.ts';
import { Tokens } from './tokens.ts';

/** The nesting limit for messages and option values. */
const maxLevels = 200;
const labels: ReadonlySet<string> = new Set(['optional', 'required', 'repeated'] satisfies Label[]);

/** Reads a .proto text. Throws InvalidSchema. */
export function readText(text: string): ProtoFile {
  return new TextReader(text).file();
}

class TextReader {
  private readonly tokens: Tokens;
  private depth = 0;
  /** A file without a syntax statement is proto2. */
  private needsLabels = true;
  private isProto3 = false;

  constructor(text: string) {
    this.tokens = new Tokens(text);
  }

  file(): ProtoFile {
    const { tokens } = this;
    const file: Draft<ProtoFile> = {
      syntax: null,
      edition: null,
      package: '',
      imports: [],
      options: [],
      messages: [],
      enums: [],
      extensions: [],
      services: [],
    };
    this.syntax(file);
    while (tokens.current !== '') {
      if (tokens.takeIf(';')) continue;
      const word = tokens.current;
      if (word === 'message' || word === 'enum' || word === 'extend') this.definition(file);
      else if (tokens.takeIf('package')) {
        file.package = tokens.path();
        // Bounded because name resolution visits each component.
        if (file.package.split('.').length > maxLevels)
          throw tokens.fault(`the package has more than ${maxLevels} parts`);
        tokens.take(';');
      } else if (tokens.takeIf('import')) {
        const kind = tokens.isText ? 'plain' : tokens.next();
        if (kind !== 'plain' && kind !== 'public' && kind !== 'weak') throw tokens.fault(`import ${kind} is unknown`);
        file.imports.push({ name: tokens.quoted(), kind });
        tokens.take(';');
      } else if (tokens.takeIf('option')) file.options.push(this.optionStatement());
      else if (tokens.takeIf('service')) file.services.push(this.service());
      else throw tokens.fault('a definition is expected');
    }
    return file;
  }

  private syntax(file: Draft<ProtoFile>): void {
    const { tokens } = this;
    const word = tokens.current;
    if (word !== 'syntax' && word !== 'edition') return;
    tokens.next();
    tokens.take('=');
    const value = tokens.quoted();
    if (word === 'edition') file.edition = value;
    else if (value === 'proto2' || value === 'proto3') file.syntax = value;
    else throw tokens.fault(`the syntax ${value} is unknown`);
    this.isProto3 = value === 'proto3';
    this.needsLabels = word === 'syntax' && !this.isProto3;
    tokens.take(';');
  }

  /** Parses a definition that may appear in a file or a message. */
  private definition(to: { messages: Message[]; enums: Enum[]; extensions: Extension[] }): void {
    const word = this.tokens.next();
    if (word === 'message') to.messages.push(this.message(this.tokens.name()));
    else if (word === 'enum') to.enums.push(this.enumeration());
    else to.extensions.push(this.extension());
  }

  /** Reads statements up to the closing brace. */
  private body(statement: () => void): void {
    const { tokens } = this;
    if (++this.depth > maxLevels) throw tokens.fault(`there are more than ${maxLevels} levels`);
    tokens.take('{');
    while (!tokens.takeIf('}')) if (!tokens.takeIf(';')) statement();
    this.depth--;
  }

  private message(name: string): Draft<Message> {
    const { tokens } = this;
    const message = newMessage(name);
    this.body(() => {
      const word = tokens.current;
      if (word === 'message' || word === 'enum' || word === 'extend') this.definition(message);
      else if (tokens.takeIf('option')) message.options.push(this.optionStatement());
      else if (tokens.takeIf('oneof')) message.oneofs.push(this.oneof());
      else if (tokens.takeIf('reserved')) message.reserved.push(this.reserved(lastFieldNumber));
      else if (tokens.takeIf('extensions')) {
        const ranges: (number | Range)[] = [];
        do ranges.push(this.range(lastFieldNumber));
        while (tokens.takeIf(','));
        message.extensionRanges.push({ ranges, options: this.fieldOptions() });
        tokens.take(';');
      } else this.member(message);
    });
    return message;
  }

  /** A field or group with its label. */
  private member(to: { fields: Field[]; groups: Group[] }): void {
    const { tokens } = this;
    const label = labels.has(tokens.current) ? (tokens.next() as Label) : null;
    if (label === 'required' && this.isProto3) throw tokens.fault('required is unknown in proto3');
    if (label === null && this.needsLabels && tokens.current !== 'map')
      throw tokens.fault('optional, required or repeated is expected');
    if (tokens.takeIf('group')) to.groups.push(this.group(label));
    else to.fields.push(this.field(label));
  }

  private field(label: Label | null): Field {
    const { tokens } = this;
    let type = tokens.path();
    let keyType: string | null = null;
    if (type === 'map' && tokens.takeIf('<')) {
      keyType = tokens.path();
      tokens.take(',');
      type = tokens.path();
      tokens.take('>');
      if (label !== null) throw tokens.fault(`a map can't be ${label}`);
    }
    const name = tokens.name();
    tokens.take('=');
    const number = tokens.integer();
    const options = withPseudoOptionsLast(this.fieldOptions());
    tokens.take(';');
    return { name, number, label, type, keyType, options };
  }

  private group(label: Label | null): Group {
    const name = this.tokens.name();
    this.tokens.take('=');
    const number = this.tokens.integer();
    const options = this.fieldOptions();
    return { number, label, options, message: this.message(name) };
  }

  private oneof(): OneOf {
    const oneof: Draft<OneOf> = { name: this.tokens.name(), options: [], fields: [], groups: [] };
    this.body(() => {
      if (this.tokens.takeIf('option')) oneof.options.push(this.optionStatement());
      else if (this.tokens.takeIf('group')) oneof.groups.push(this.group(null));
      else oneof.fields.push(this.field(null));
    });
    return oneof;
  }

  private extension(): Extension {
    const extended = this.tokens.path();
    const members: { fields: Field[]; groups: Group[] } = { fields: [], groups: [] };
    this.body(() => this.member(members));
    if (members.groups.length > 0) throw this.tokens.fault('groups that extend a message are not supported');
    return { extended, fields: members.fields };
  }

  private enumeration(): Enum {
    const { tokens } = this;
    const read: Draft<Enum> = { name: tokens.name(), reserved: [], options: [], values: [] };
    this.body(() => {
      const name = tokens.name();
      if (name === 'option' && tokens.current !== '=') read.options.push(this.optionStatement());
      else if (name === 'reserved' && tokens.current !== '=') read.reserved.push(this.reserved(lastEnumNumber));
      else {
        tokens.take('=');
        read.values.push({ name, number: tokens.integer(), options: this.fieldOptions() });
        tokens.take(';');
      }
    });
    return read;
  }

  private reserved(last: number): Reserved[] {
    const { tokens } = this;
    const found: Reserved[] = [];
    do {
      if (/^[-\d]/.test(tokens.current)) found.push(this.range(last));
      else found.push(tokens.isText ? tokens.quoted() : tokens.name());
    } while (tokens.takeIf(','));
    tokens.take(';');
    return found;
  }

  private range(max: number): number | Range {
    const first = this.tokens.integer();
    if (!this.tokens.takeIf('to')) return first;
    return { first, last: this.tokens.takeIf('max') ? max : this.tokens.integer() };
  }

  private service(): Service {
    const service: Draft<Service> = { name: this.tokens.name(), options: [], methods: [] };
    this.body(() => {
      if (this.tokens.takeIf('option')) service.options.push(this.optionStatement());
      else service.methods.push(this.method());
    });
    return service;
  }

  private method(): Method {
    const { tokens } = this;
    const parameter = (): { type: string; isStream: boolean } => {
      tokens.take('(');
      const word = tokens.path();
      const isStream = word === 'stream' && tokens.current !== ')';
      const type = isStream ? tokens.path() : word;
      tokens.take(')');
      return { type, isStream };
    };
    tokens.take('rpc');
    const name = tokens.name();
    const input = parameter();
    tokens.take('returns');
    const output = parameter();
    const options: Option[] = [];
    if (tokens.current === '{') {
      this.body(() => {
        tokens.take('option');
        options.push(this.optionStatement());
      });
    } else tokens.take(';');
    const streams = { isInputStream: input.isStream, isOutputStream: output.isStream };
    return { name, input: input.type, output: output.type, ...streams, options };
  }

  /** Options in brackets after a field or value; none if there are no brackets. */
  private fieldOptions(): Option[] {
    const options: Option[] = [];
    if (!this.tokens.takeIf('[')) return options;
    do options.push(this.option());
    while (this.tokens.takeIf(','));
    this.tokens.take(']');
    return options;
  }

  private optionStatement(): Option {
    const option = this.option();
    this.tokens.take(';');
    return option;
  }

  private option(): Option {
    const { tokens } = this;
    const name: OptionPart[] = [];
    do {
      if (tokens.takeIf('(')) {
        name.push({ name: tokens.path(), isExtension: true });
        tokens.take(')');
      } else {
        if (!/^[\w.]+$/.test(tokens.current)) throw tokens.fault('the name of an option is expected');
        const parts = tokens.next().split('.');
        for (const part of parts) if (part !== '') name.push({ name: part, isExtension: false });
      }
    } while (tokens.current !== '=');
    tokens.take('=');
    return { name, value: this.value() };
  }

  private value(): OptionValue {
    const { tokens } = this;
    if (tokens.isText) return { kind: 'text', text: tokens.quoted() };
    if (tokens.current === '{') return { kind: 'map', entries: this.entries() };
    if (tokens.takeIf('[')) {
      if (++this.depth > maxLevels) throw tokens.fault(`there are more than ${maxLevels} levels`);
      const items: OptionValue[] = [];
      while (!tokens.takeIf(']')) {
        items.push(this.value());
        if (tokens.current !== ']') tokens.take(',');
      }
      this.depth--;
      return { kind: 'list', items };
    }
    const sign = tokens.takeIf('-') ? '-' : '';
    if (!/^[\w.]/.test(tokens.current)) throw tokens.fault('a value is expected');
    return { kind: 'word', word: sign + tokens.next() };
  }

  /** Parses an aggregate value. Repeated keys become a list. */
  private entries(): Map<string, OptionValue> {
    const { tokens } = this;
    const entries = new Map<string, OptionValue>();
    this.body(() => {
      const key = tokens.takeIf('[') ? this.bracketed() : tokens.name();
      if (!tokens.takeIf(':') && tokens.current !== '{') throw tokens.fault('":" is expected');
      const value = this.value();
      const known = entries.get(key);
      entries.set(key, known === undefined ? value : { kind: 'list', items: [...itemsOf(known), ...itemsOf(value)] });
      tokens.takeIf(',');
    });
    return entries;
  }

  /** Parses an extension name or a type URL. */
  private bracketed(): string {
    let name = '';
    while (!this.tokens.takeIf(']')) {
      if (!/^[\w./-]+$/.test(this.tokens.current)) throw this.tokens.fault('the name of an extension is expected');
      name += this.tokens.next();
    }
    return `[${name}]`;
  }
}

/** Moves `default` and `json_name`, which describe the field itself, after the real options. */
function withPseudoOptionsLast(options: readonly Option[]): Option[] {
  const isCalled = ({ name: [part, ...more] }: Option, wanted: string): boolean =>
    part!.name === wanted && !part!.isExtension && more.length === 0;
  const last = ['default', 'json_name'].flatMap((wanted) => options.findLast((each) => isCalled(each, wanted)) ?? []);
  if (last.length === 0) return [...options];
  return [...options.filter((each) => !isCalled(each, 'default') && !isCalled(each, 'json_name')), ...last];
}
