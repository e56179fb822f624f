import { RawNumber } from '#features/gateway/http/json-text.ts';
import type { SeededRandom } from '../../../support/samples/seeded-random.ts';

/** Generates random Avro schemas, a few of them invalid, and small changes to them. */
export class AvroSchemas {
  readonly #random: SeededRandom;
  #names: string[] = [];
  #definitions: object[] = [];

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  /** A schema and a candidate for its next version. */
  pair(): { reader: string; writer: string } {
    this.#names = [];
    this.#definitions = [];
    const writer = this.#schema(0);
    const comment = this.#one(['', '', '', '// A "note"\n', '/* {\n */']);
    return { reader: JSON.stringify(this.#changed(writer)), writer: comment + JSON.stringify(writer) };
  }

  #schema(level: number): unknown {
    const kinds =
      level > 3
        ? ['primitive', 'named']
        : ['primitive', 'primitive', 'named', 'record', 'enum', 'fixed', 'array', 'map', 'union'];
    const kind = level === 0 ? 'record' : this.#one(kinds);
    switch (kind) {
      case 'record':
        return this.#record(level);
      case 'enum': {
        const symbols = this.#some(['A', 'B', 'C', 'D']);
        return this.#defined({
          type: 'enum',
          ...this.#head(),
          symbols,
          ...this.#maybe({ default: symbols[0] }),
          ...this.#maybe({ doc: 'ü' }),
        });
      }
      case 'fixed':
        return this.#defined({ size: this.#one([4, 16]), type: 'fixed', ...this.#head() });
      case 'array':
        return { items: this.#schema(level + 1), type: 'array', ...this.#maybe({ 'java-class': 'x' }) };
      case 'map':
        return { type: 'map', values: this.#schema(level + 1) };
      case 'union':
        return ['null', this.#schema(level + 2), ...this.#some(['int', 'string', 'bytes', 'double'])];
      case 'named':
        return this.#known();
      default: {
        const name = this.#one(['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string']);
        const decimal = { scale: this.#one([0, 2]), precision: 4, type: 'bytes', logicalType: 'decimal' };
        const attributes = { type: name, name: 'x', b: new RawNumber('2.50'), a: { d: 1, c: 1e-7 } };
        return this.#one([name, name, name, { type: name }, { logicalType: 'date', type: name }, decimal, attributes]);
      }
    }
  }

  /** Returns a reference to a named type, a repeat of its definition, or a forward reference. */
  #known(): unknown {
    const next = `N${this.#names.length + 1}`;
    if (this.#names.length === 0 || this.#random.oneIn(16)) return this.#one(['long', next]);
    return this.#definitions.length > 0 && this.#isRare() ? this.#one(this.#definitions) : this.#one(this.#names);
  }

  #defined(definition: object): object {
    this.#definitions.push(definition);
    return definition;
  }

  #record(level: number): unknown {
    const head = this.#head();
    const fields = this.#some(['a', 'b', 'c', 'd']).map((name) => {
      const type = this.#schema(level + 1);
      return {
        type,
        name,
        ...this.#fallback(type),
        ...this.#maybe({ aliases: ['z'] }),
        ...this.#maybe({ order: 'ignore' }),
        ...this.#maybe({ x: { y: [1] } }),
      };
    });
    return this.#defined({
      type: 'record',
      ...head,
      fields,
      ...this.#maybe({ doc: this.#one(['a "text"', '']) }),
      ...this.#maybe({ aliases: ['other.Old', 'Old'] }),
    });
  }

  #head(): object {
    const short = `N${this.#names.length}`;
    const namespace = this.#one([undefined, undefined, 'a.b', 'c', '']);
    this.#names.push(namespace ? `${namespace}.${short}` : short);
    return { name: short, ...(namespace === undefined ? {} : { namespace }) };
  }

  #fallback(type: unknown): object {
    const values: Record<string, unknown> = {
      int: 1,
      long: this.#one([2, 2, new RawNumber('-9223372036854775808'), new RawNumber('9223372036854775808')]),
      string: 's',
      bytes: 'ÿ',
      boolean: true,
      double: this.#one([1, 1.5, '1e3', 'NaN', new RawNumber('0.0'), new RawNumber('1e10')]),
      float: this.#one([0.1, '-Infinity', 16777217]),
      null: null,
    };
    if (typeof type !== 'string' || !(type in values)) return {};
    return this.#one([{}, { default: values[type] }, { default: this.#one([values[type], values[type], 'wrong']) }]);
  }

  /** The same schema with an addition, an omission, or another type. */
  #changed(node: unknown): unknown {
    if (Array.isArray(node)) return node.filter(() => !this.#isRare()).map((each) => this.#changed(each));
    if (typeof node === 'string') {
      const wider: Record<string, string> = {
        int: 'long',
        long: 'double',
        string: 'bytes',
        bytes: 'string',
        float: 'double',
      };
      return this.#isRare() ? (wider[node] ?? node) : node;
    }
    if (typeof node !== 'object' || node === null) return node;
    const copy: Record<string, unknown> = { ...node };
    for (const key of ['type', 'items', 'values'])
      if (typeof copy[key] === 'object') copy[key] = this.#changed(copy[key]);
    if (Array.isArray(copy.symbols) && copy.symbols.length > 1 && this.#isRare()) copy.symbols = copy.symbols.slice(1);
    if (copy.size !== undefined && this.#isRare()) copy.size = 5;
    if (Array.isArray(copy.fields)) {
      copy.fields = copy.fields.filter(() => !this.#isRare()).map((each) => this.#changed(each));
      if (this.#isRare())
        (copy.fields as unknown[]).push({ name: 'new', type: 'int', ...this.#one([{}, { default: 0 }]) });
    }
    return copy;
  }

  #maybe(fields: object): object {
    return this.#isRare() ? fields : {};
  }

  #isRare(): boolean {
    return this.#random.oneIn(8);
  }

  #one<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)]!;
  }

  #some<Item>(items: readonly Item[]): Item[] {
    const some = items.filter(() => this.#random.oneIn(2));
    return some.length > 0 ? some : [items[0]!];
  }
}
