import {
  type Enum,
  type EnumValue,
  type Field,
  type Group,
  lastFieldNumber,
  type Message,
  type Method,
  type OneOf,
  type Option,
  type OptionPart,
  type OptionValue,
  type ProtoFile,
  type Reserved,
  type Service,
} from './model.ts';
import { quoted } from './octets.ts';

/**
 * Prints a file in the layout of Confluent's registry and Java clients. The text is compared and hashed, so whitespace
 * must match exactly.
 */
export function writeText(file: ProtoFile): string {
  const writer = new TextWriter();
  writer.file(file);
  return writer.text();
}

type Part = () => void;

class TextWriter {
  private readonly lines: string[] = [];
  private indent = '';

  text(): string {
    return `${this.lines.join('\n')}\n`;
  }

  file(file: ProtoFile): void {
    if (file.edition !== null) this.line(`edition = ${quoted(file.edition)};`);
    else if (file.syntax !== null) this.line(`syntax = "${file.syntax}";`);
    if (file.package !== '') this.line(`package ${file.package};`);
    const imports = (['plain', 'public', 'weak'] as const).flatMap((wanted) =>
      file.imports.filter(({ kind }) => kind === wanted),
    );
    const sections: readonly (readonly Part[])[] = [
      imports.map(
        ({ name, kind }) =>
          () =>
            this.line(`import ${kind === 'plain' ? '' : `${kind} `}${quoted(name)};`),
      ),
      this.options(file.options),
      [...file.messages.map((each) => () => this.message(each)), ...file.enums.map((each) => () => this.enum(each))],
      file.extensions.map(
        ({ extended, fields }) =>
          () =>
            this.block(`extend ${extended}`, [this.fields(fields)]),
      ),
      file.services.map((each) => () => this.service(each)),
    ];
    for (const section of sections) {
      if (section.length > 0) this.line('');
      for (const part of section) part();
    }
  }

  private line(text: string): void {
    this.lines.push(this.indent + text);
  }

  private indented(parts: readonly Part[]): void {
    const before = this.indent;
    this.indent += '  ';
    for (const part of parts) part();
    this.indent = before;
  }

  /** Sections have blank lines between them. */
  private block(head: string, sections: readonly (readonly Part[])[], tail = '}'): void {
    const filled = sections.filter(({ length }) => length > 0);
    if (filled.length === 0) {
      this.line(`${head} {${tail}`);
      return;
    }
    this.line(`${head} {`);
    for (const [index, section] of filled.entries()) {
      if (index > 0) this.line('');
      this.indented(section);
    }
    this.line(tail);
  }

  private message(message: Message, head = `message ${message.name}`): void {
    this.block(head, [
      this.reserved(message.reserved),
      this.options(message.options),
      this.fields(message.fields),
      message.oneofs.map((each) => () => this.oneof(each)),
      this.groups(message.groups),
      message.extensionRanges.map(({ ranges, options }) => () => {
        this.lineWithOptions(`extensions ${ranges.map(rangeText).join(', ')}`, options);
      }),
      message.extensions.map(
        ({ extended, fields }) =>
          () =>
            this.block(`extend ${extended}`, [this.fields(fields)]),
      ),
      [
        ...message.messages.map((each) => () => this.message(each)),
        ...message.enums.map((each) => () => this.enum(each)),
      ],
    ]);
  }

  private fields(fields: readonly Field[]): Part[] {
    return fields.map(({ name, number, label, type, keyType, options }) => () => {
      const whole = keyType === null ? type : `map<${keyType}, ${type}>`;
      this.lineWithOptions(`${label === null ? '' : `${label} `}${whole} ${name} = ${number}`, options);
    });
  }

  private groups(groups: readonly Group[]): Part[] {
    return groups.map(({ label, number, message }) => () => {
      this.message(message, `${label === null ? '' : `${label} `}group ${message.name} = ${number}`);
    });
  }

  private oneof({ name, options, fields, groups }: OneOf): void {
    this.block(`oneof ${name}`, [this.options(options), this.fields(fields), this.groups(groups)]);
  }

  private enum({ name, reserved, options, values }: Enum): void {
    const valueParts = values.map((each: EnumValue) => () => {
      this.lineWithOptions(`${each.name} = ${each.number}`, each.options);
    });
    this.block(`enum ${name}`, [[...this.reserved(reserved), ...this.options(options), ...valueParts]]);
  }

  private reserved(reserved: readonly (readonly Reserved[])[]): Part[] {
    return reserved.map((each) => () => {
      const texts = each.map((value) => (typeof value === 'string' ? quoted(value) : rangeText(value)));
      this.line(`reserved ${texts.join(', ')};`);
    });
  }

  private service({ name, options, methods }: Service): void {
    this.block(`service ${name}`, [this.options(options), methods.map((each) => () => this.method(each))]);
  }

  private method({ name, input, output, isInputStream, isOutputStream, options }: Method): void {
    const [from, to] = [`${isInputStream ? 'stream ' : ''}${input}`, `${isOutputStream ? 'stream ' : ''}${output}`];
    const head = `rpc ${name} (${from}) returns (${to})`;
    if (options.length === 0) this.line(`${head};`);
    else this.block(head, [this.options(options)], '};');
  }

  private options(options: readonly Option[]): Part[] {
    return options.map((each) => () => this.option('option ', each, ';'));
  }

  /** A statement with its options in brackets. */
  private lineWithOptions(head: string, options: readonly Option[]): void {
    if (options.length === 0) this.line(`${head};`);
    else if (options.length === 1) this.option(`${head} [`, options[0]!, '];');
    else {
      this.line(`${head} [`);
      this.indented(options.map((each, index) => () => this.option('', each, index < options.length - 1 ? ',' : '')));
      this.line('];');
    }
  }

  private option(before: string, { name, value }: Option, after: string): void {
    const head = `${before}${name.map(partText).join('.')} = `;
    if (value.kind === 'list' && value.items.length === 1) this.value(`${head}[`, value.items[0]!, `]${after}`);
    else this.value(head, value, after);
  }

  private value(before: string, value: OptionValue, after: string): void {
    if (value.kind === 'text' || value.kind === 'word') {
      this.line(`${before}${value.kind === 'text' ? quoted(value.text) : value.word}${after}`);
      return;
    }
    const parts: [head: string, value: OptionValue][] =
      value.kind === 'map'
        ? Array.from(value.entries, ([key, each]) => [`${key}: `, each])
        : value.items.map((each) => ['', each]);
    const [open, close] = value.kind === 'map' ? '{}' : '[]';
    this.line(`${before}${open}`);
    this.indented(
      parts.map(
        ([head, each], index) =>
          () =>
            this.value(head, each, index < parts.length - 1 ? ',' : ''),
      ),
    );
    this.line(`${close}${after}`);
  }
}

function partText({ name, isExtension }: OptionPart): string {
  return isExtension ? `(${name})` : name;
}

function rangeText(range: Exclude<Reserved, string>): string {
  if (typeof range === 'number') return `${range}`;
  return `${range.first} to ${range.last < lastFieldNumber ? range.last : 'max'}`;
}
