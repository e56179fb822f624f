import { HttpError } from '../../common/http-error.ts';
import { RawNumber, writeJson } from '../http/json-text.ts';

/**
 * Expressions that select records: `value.total > 100 && key ~ "eu-"`. They only compare fields and call nothing, so no
 * expression can do harm.
 *
 * Fields: key, value, partition, offset, timestamp, headers, and their parts (`value.items[0].id`, `headers["a b"]`).
 * Operators: == != < <= > >=, `~` (contains, ignoring case), && || ! and brackets. A field alone is true if it exists
 * and is not false or null.
 */
export type Filter = (record: object) => boolean;

const maxLength = 2000;
const maxLevels = 50;
const token =
  /\s*(?:("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')|(-?\d+(?:\.\d+)?)|([A-Za-z_$][\w$-]*)|(==|!=|<=|>=|&&|\|\||[<>~!().[\]]))/y;

type Token =
  | { readonly kind: 'text'; readonly value: string }
  | { readonly kind: 'number'; readonly value: number | bigint }
  | { readonly kind: 'name'; readonly value: string }
  | { readonly kind: 'sign'; readonly value: string };
type Value = (record: object) => unknown;

/** Throws HttpError with the position of the error. */
export function parseFilter(text: string): Filter {
  if (text.length > maxLength) throw new HttpError(400, `a filter has at most ${maxLength} characters`);
  return new Parser(tokensOf(text)).whole();
}

function tokensOf(text: string): Token[] {
  const tokens: Token[] = [];
  token.lastIndex = 0;
  while (/\S/.test(text.slice(token.lastIndex))) {
    const at = token.lastIndex;
    const [, quoted, number, name, sign] =
      token.exec(text) ?? fail(`unexpected input: ${text.slice(at, at + 20).trim()}`);
    if (quoted !== undefined) tokens.push({ kind: 'text', value: quoted.slice(1, -1).replace(/\\(.)/g, '$1') });
    else if (number !== undefined) tokens.push({ kind: 'number', value: numberIn(number) });
    else if (name !== undefined) tokens.push({ kind: 'name', value: name });
    else tokens.push({ kind: 'sign', value: sign! });
  }
  return tokens;
}

const comparisons: Readonly<Record<string, (a: unknown, b: unknown) => boolean>> = {
  '==': isSame,
  '!=': (a, b) => !isSame(a, b),
  '<': (a, b) => compareOrdered(a, b, (left, right) => left < right),
  '<=': (a, b) => compareOrdered(a, b, (left, right) => left <= right),
  '>': (a, b) => compareOrdered(a, b, (left, right) => left > right),
  '>=': (a, b) => compareOrdered(a, b, (left, right) => left >= right),
  '~': (a, b) => textOf(a).toLowerCase().includes(textOf(b).toLowerCase()),
};

class Parser {
  readonly #tokens: readonly Token[];
  #at = 0;
  #depth = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  whole(): Filter {
    const filter = this.#or();
    const rest = this.#tokens[this.#at];
    if (rest !== undefined) fail(`unexpected: ${rest.value}`);
    return filter;
  }

  #or(): Filter {
    let left = this.#and();
    while (this.#takeIf('||')) left = either(left, this.#and());
    return left;
  }

  #and(): Filter {
    let left = this.#not();
    while (this.#takeIf('&&')) left = both(left, this.#not());
    return left;
  }

  #not(): Filter {
    if (++this.#depth > maxLevels) fail('too many brackets');
    try {
      if (this.#takeIf('!')) {
        const inner = this.#not();
        return (record) => !inner(record);
      }
      if (!this.#takeIf('(')) return this.#comparison();
      const inner = this.#or();
      if (!this.#takeIf(')')) fail('a closing ) is missing');
      return inner;
    } finally {
      this.#depth--;
    }
  }

  #comparison(): Filter {
    const left = this.#value();
    const sign = this.#tokens[this.#at];
    const compare = sign?.kind === 'sign' ? comparisons[sign.value] : undefined;
    if (compare === undefined) return (record) => isTruthy(left(record));
    this.#at++;
    const right = this.#value();
    return (record) => compare(left(record), right(record));
  }

  #value(): Value {
    const first = this.#tokens[this.#at++] ?? fail('the filter ends too early');
    if (first.kind === 'text' || first.kind === 'number') return () => first.value;
    if (first.kind === 'sign') return fail(`unexpected: ${first.value}`);
    if (first.value === 'true' || first.value === 'false') return () => first.value === 'true';
    if (first.value === 'null') return () => null;
    const path = [first.value, ...this.#path()];
    if (first.value !== 'headers') return (record) => path.reduce<unknown>(propertyOf, record);
    const [, name = '', ...rest] = path;
    return (record) =>
      path.length === 1 ? propertyOf(record, 'headers') : rest.reduce(propertyOf, headerIn(record, name));
  }

  #path(): string[] {
    const path: string[] = [];
    for (;;) {
      const isNamed = this.#takeIf('.');
      if (!isNamed && !this.#takeIf('[')) return path;
      const step = this.#tokens[this.#at++];
      if (step === undefined || step.kind === 'sign') return fail('a field name is missing');
      path.push(String(step.value));
      if (!isNamed && !this.#takeIf(']')) fail('a closing ] is missing');
    }
  }

  #takeIf(sign: string): boolean {
    const next = this.#tokens[this.#at];
    if (next?.kind !== 'sign' || next.value !== sign) return false;
    this.#at++;
    return true;
  }
}

function either(left: Filter, right: Filter): Filter {
  return (record) => left(record) || right(record);
}

function both(left: Filter, right: Filter): Filter {
  return (record) => left(record) && right(record);
}

/** Reads only properties of the record itself, never those of JavaScript's built-in objects. */
function propertyOf(value: unknown, name: string): unknown {
  if (typeof value !== 'object' || value === null || value instanceof RawNumber) return undefined;
  return Object.hasOwn(value, name) ? (value as Record<string, unknown>)[name] : undefined;
}

/** The last header with this name, as text. */
function headerIn(record: object, name: string): unknown {
  const headers = propertyOf(record, 'headers') as readonly { name: string; value: string | null }[] | undefined;
  const found = headers?.findLast((each) => each.name === name);
  return found?.value ? Buffer.from(found.value, 'base64').toString() : found?.value;
}

function isTruthy(value: unknown): boolean {
  return value !== undefined && value !== null && value !== false;
}

function isSame(a: unknown, b: unknown): boolean {
  if (a === undefined || a === null || b === undefined || b === null) return (a ?? null) === (b ?? null);
  // `<` and `>` compare a number with a bigint exactly, whereas `===` is always false.
  if (isNumber(a) && isNumber(b)) return !(numberOf(a) < numberOf(b)) && !(numberOf(a) > numberOf(b));
  return typeof a === typeof b ? a === b : textOf(a) === textOf(b);
}

type Ordered = number | bigint | string;

function compareOrdered(a: unknown, b: unknown, isSo: (a: Ordered, b: Ordered) => boolean): boolean {
  if (!isTruthy(a) || !isTruthy(b)) return false;
  const [left, right] = [numberOf(a), numberOf(b)];
  return Number.isNaN(left) || Number.isNaN(right) ? isSo(textOf(a), textOf(b)) : isSo(left, right);
}

function isNumber(value: unknown): boolean {
  return typeof value === 'number' || typeof value === 'bigint' || value instanceof RawNumber;
}

/** Returns NaN for non-numeric values. */
function numberOf(value: unknown): number | bigint {
  if (typeof value === 'bigint') return value;
  return typeof value === 'string' ? numberIn(value) : Number(value);
}

/** Integers beyond 2^53 become bigints, except for very long ones, which would be slow to parse. */
function numberIn(text: string): number | bigint {
  const number = Number(text);
  return Number.isSafeInteger(number) || !/^\s*-?\d{1,40}\s*$/.test(text) ? number : BigInt(text);
}

function textOf(value: unknown): string {
  if (typeof value === 'object' && value !== null) return writeJson(value);
  return value === undefined || value === null ? '' : String(value);
}

function fail(reason: string): never {
  throw new HttpError(400, `The filter is invalid: ${reason}`);
}
