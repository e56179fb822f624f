/** YAML and JSON files as trees whose errors name the file, the line and the field. */

import { isUtf8 } from 'node:buffer';
import { closeSync, openSync, readSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isAlias, isMap, isScalar, isSeq, LineCounter, parseAllDocuments } from 'yaml';
import { didYouMean } from '#engine/base/similar-word.ts';
import { isUndecodable, notUtf8 } from '#engine/base/undecodable.ts';
import { CommandError } from '../common/command-error.ts';

const maxFileBytes = 16 * 1024 * 1024;
/** Alias expansion could turn a short file into billions of values. */
const maxValues = 5_000_000;

/** Scalars stay text: `9223372036854775807`, `0.10` and `no` reach the broker as they were written. */
type Value = string | null | readonly Field[] | ReadonlyMap<string, Field>;

export class Field {
  readonly file: string;
  readonly line: number;
  /** The key that leads to this field, for errors. */
  readonly name: string;
  readonly value: Value;

  constructor(file: string, line: number, name: string, value: Value) {
    this.file = file;
    this.line = line;
    this.name = name;
    this.value = value;
  }

  get place(): string {
    return `${this.file}:${this.line}`;
  }

  /** The field is missing or empty. */
  get isAbsent(): boolean {
    return this.value === null;
  }

  get isMap(): boolean {
    return this.value instanceof Map;
  }

  refuse(reason: string): never {
    throw new CommandError(`${this.place}: ${this.name} ${reason}`);
  }

  text(otherwise?: string): string {
    if (typeof this.value === 'string') return this.value;
    if (this.value !== null) this.refuse('must be a single value');
    return otherwise ?? this.refuse('is missing');
  }

  optionalText(): string | undefined {
    return this.isAbsent ? undefined : this.text();
  }

  wholeNumber(min: number, max: number): number | undefined {
    if (this.isAbsent) return undefined;
    const text = this.text().trim();
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    return this.refuse(`must be a whole number from ${min} to ${max}, and is "${text}"`);
  }

  isTrue(): boolean {
    return this.oneOf({ true: true, false: false }, false);
  }

  /** Accepts any naming style: `DescribeConfigs`, `DESCRIBE_CONFIGS`, `describe-configs`. */
  oneOf<T>(choices: Readonly<Record<string, T>>, otherwise?: T): T {
    if (this.isAbsent && otherwise !== undefined) return otherwise;
    const plain = (word: string): string => word.replaceAll(/[-_\s]/g, '').toLowerCase();
    const text = this.text();
    const found = Object.entries(choices).find(([word]) => plain(word) === plain(text));
    return found ? found[1] : this.refuse(`must be one of ${Object.keys(choices).join(', ')}, and is "${text}"`);
  }

  /** A single value counts as a list of one. */
  list(): readonly Field[] {
    if (this.value === null) return [];
    return Array.isArray(this.value) ? this.value : [this];
  }

  texts(): string[] {
    return this.list().map((each) => each.text());
  }

  entries(): ReadonlyMap<string, Field> {
    if (this.value === null) return new Map();
    return this.value instanceof Map ? this.value : this.refuse('must have the form "name: value"');
  }

  get(name: string): Field {
    return this.entries().get(name) ?? new Field(this.file, this.line, name, null);
  }

  /** Rejects all other fields, so that a misspelled one is not silently ignored. */
  only<const Name extends string>(...names: readonly Name[]): Record<Name, Field> {
    for (const [name, field] of this.entries()) {
      if (names.includes(name as Name)) continue;
      field.refuse(`is not known in ${this.name}${didYouMean(name, names) || `, which may have ${names.join(', ')}`}`);
    }
    return Object.fromEntries(names.map((name) => [name, this.get(name)])) as Record<Name, Field>;
  }

  /** Resolves the value as a path relative to the containing file. */
  path(): string {
    return resolve(dirname(this.file), this.text());
  }
}

/** Reads a file whose whole text is one value. Throws CommandError. */
export function readWholeValue(path: string): string {
  const { text, isDecoded } = readFile(path);
  if (!isDecoded) throw new CommandError(`${path} ${notUtf8}`);
  return text;
}

/** The parser of the text must refuse the values that are not UTF-8. Throws CommandError. */
export function readText(path: string): string {
  return readFile(path).text;
}

/** `isDecoded` means that the whole file is UTF-8, so that a U+FFFD in the text is one that the file has. */
function readFile(path: string): { readonly text: string; readonly isDecoded: boolean } {
  try {
    const bytes = readAtMost(path, maxFileBytes + 1);
    if (bytes.length > maxFileBytes) throw new Error(`it has more than ${maxFileBytes / 1024 / 1024} MB`);
    const text = new TextDecoder().decode(bytes).replace(/\r\n?/g, '\n');
    return { text, isDecoded: isUtf8(bytes) && !bytes.includes(0) };
  } catch (error) {
    throw new CommandError(`Cannot read ${path}: ${(error as Error).message}`);
  }
}

/** Reads in chunks, because pipes and devices report no size. */
function readAtMost(path: string, maxBytes: number): Buffer {
  const descriptor = openSync(path, 'r');
  try {
    const chunks: Buffer[] = [];
    for (let total = 0; total < maxBytes; ) {
      const chunk = Buffer.allocUnsafe(64 * 1024);
      const count = readSync(descriptor, chunk);
      if (count === 0) break;
      chunks.push(chunk.subarray(0, count));
      total += count;
    }
    return Buffer.concat(chunks);
  } finally {
    closeSync(descriptor);
  }
}

/** The documents of a file, without the empty ones. Throws CommandError. */
export function readFields(file: string): Field[] {
  const { text, isDecoded } = readFile(file);
  const lineCounter = new LineCounter();
  // The library's own search for repeated keys takes quadratic time, and its errors would quote secrets.
  const options = { schema: 'failsafe', uniqueKeys: false, prettyErrors: false, lineCounter } as const;
  const lineAt = (offset: number): number => lineCounter.linePos(offset).line;
  return parseAllDocuments(text, options).flatMap(({ errors: [error], contents }) => {
    if (error !== undefined) {
      const alsoEncoding = isDecoded ? '' : `. The file ${notUtf8}`;
      throw new CommandError(`${file}:${lineAt(error.pos[0])}: ${error.message}${alsoEncoding}`);
    }
    const root = new TreeBuilder(file, lineAt, isDecoded).field(contents, 'the file', 1);
    return root.isAbsent ? [] : [root];
  });
}

class TreeBuilder {
  private readonly file: string;
  private readonly lineAt: (offset: number) => number;
  private readonly isDecoded: boolean;
  private readonly anchors = new Map<string, { readonly value: Value; readonly valueCount: number }>();
  private valueCount = 0;

  constructor(file: string, lineAt: (offset: number) => number, isDecoded: boolean) {
    this.file = file;
    this.lineAt = lineAt;
    this.isDecoded = isDecoded;
  }

  field(node: unknown, name: string, line: number): Field {
    const here = new Field(this.file, line, name, null);
    const countBefore = this.valueCount;
    const value = this.valueOf(node, here);
    this.valueCount += 1;
    if (this.valueCount > maxValues) here.refuse(`makes the file larger than ${maxValues} values`);
    const anchor = (node as { anchor?: string } | null)?.anchor;
    if (anchor !== undefined) this.anchors.set(anchor, { value, valueCount: this.valueCount - countBefore });
    return new Field(this.file, line, name, value);
  }

  private valueOf(node: unknown, here: Field): Value {
    if (isScalar(node)) {
      const text = String(node.value ?? '');
      if (!this.isDecoded && isUndecodable(text)) here.refuse(notUtf8);
      return node.type === 'PLAIN' && /^(|~|null)$/.test(text) ? null : text;
    }
    if (isSeq(node)) return node.items.map((item) => this.field(item, here.name, this.lineOf(item, here)));
    if (isMap(node)) return this.mapOf(node.items, here);
    if (!isAlias(node)) return null;
    const known =
      this.anchors.get(node.source) ?? here.refuse(`refers to *${node.source}, but no anchor has that name`);
    this.valueCount += known.valueCount;
    return known.value;
  }

  private mapOf(pairs: readonly { readonly key: unknown; readonly value: unknown }[], here: Field): Value {
    const own = new Map<string, Field>();
    for (const { key, value } of pairs) {
      if (!isScalar(key)) here.refuse('has a key that is not a string');
      if (!this.isDecoded && isUndecodable(String(key.value))) here.refuse(`has a key that ${notUtf8}`);
      const field = this.field(value, String(key.value), this.lineOf(key, here));
      if (own.has(field.name)) field.refuse(`appears twice in ${here.name}`);
      own.set(field.name, field);
    }
    const merged = own.get('<<')?.list() ?? [];
    own.delete('<<');
    for (const other of merged) for (const [name, field] of other.entries()) if (!own.has(name)) own.set(name, field);
    return own;
  }

  private lineOf(node: unknown, otherwise: Field): number {
    const offset = (node as { range?: readonly number[] } | null)?.range?.[0];
    return offset === undefined ? otherwise.line : this.lineAt(offset);
  }
}
