/** Strimzi's `oauth.custom.claim.check`: a filter in the dialect of Jayway JsonPath, which a token's claims must match. */
import { JavaPattern } from '../../base/java-pattern/java-pattern.ts';
import { PatternError } from '../../base/java-pattern/nodes.ts';
import { PatternEffortError } from '../../base/java-pattern/run.ts';

export class ClaimCheckError extends Error {
  override readonly name = 'ClaimCheckError';
}

export type ClaimCheck = (claims: object) => boolean;
/** Null stands for a comparison that Jayway aborts, which fails the whole filter even within a negation. */
type Condition = (claims: object) => boolean | null;
type Operand = (claims: object) => unknown;
type Comparison = (left: unknown, right: unknown) => boolean | null;

const maxLength = 10_000;
const maxDepth = 32;
const quoted = String.raw`'(?:[^'\\]|\\['"\\])*'|"(?:[^"\\]|\\['"\\])*"`;
const step = String.raw`\.([\p{L}\p{N}_:/$#-]+)|\.?\[ *('[^'\\,]*'|"[^"\\,]*") *\]`;
const syntax = {
  path: new RegExp(`@(?:${step})+(?=[ <>=!~)]|$)`, 'uy'),
  scalar: new RegExp(String.raw`${quoted}|(?:-?(?:0|[1-9]\d{0,14})(?:\.\d{0,14}[1-9])?|true|false|null)(?![\w.])`, 'y'),
  operator: /(?:[=!<>]=|=~|[<>]|(?:in|nin|anyof|noneof|subsetof|contains|size|empty)(?= ))/iy,
  pattern: /\/((?:[^/\\]|\\.)+)\/([ims]*)/y,
} as const;

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;
const isText = (value: unknown): value is string | number => typeof value === 'string' || typeof value === 'number';
const decimal = /^[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?$/i;

/** A number equals a string that spells it. Arrays and objects equal nothing, because no literal can be compared. */
function equals(left: unknown, right: unknown): boolean {
  if (typeof left === 'string' && isText(right)) return left === String(right);
  if (typeof left === 'number' && typeof right === 'string') return decimal.test(right) && left === Number(right);
  return !isObject(left) && left === right;
}

const has = (list: readonly unknown[], value: unknown): boolean => list.some((each) => equals(value, each));

function ordered(holds: (left: string | number, right: string | number) => boolean): Comparison {
  return (left, right) => isText(left) && isText(right) && typeof left === typeof right && holds(left, right);
}

function ofLists(holds: (left: readonly unknown[], right: readonly unknown[]) => boolean): Comparison {
  return (left, right) => {
    for (const side of [right, left]) if (!Array.isArray(side)) return isObject(side) ? false : null;
    return holds(left as unknown[], right as unknown[]);
  };
}

function isIn(left: unknown, right: unknown): boolean | null {
  if (Array.isArray(right)) return has(right, left);
  return isObject(right) ? false : null;
}

const not = (result: boolean | null): boolean | null => (result === null ? null : !result);
const comparisons: Readonly<Record<string, Comparison>> = {
  '==': equals,
  '!=': (left, right) => !equals(left, right),
  '<': ordered((left, right) => left < right),
  '<=': ordered((left, right) => left <= right),
  '>': ordered((left, right) => left > right),
  '>=': ordered((left, right) => left >= right),
  in: isIn,
  nin: (left, right) => not(isIn(left, right)),
  anyof: ofLists((left, right) => left.some((each) => has(right, each))),
  noneof: ofLists((left, right) => !left.some((each) => has(right, each))),
  subsetof: ofLists((left, right) => left.every((each) => has(right, each))),
  contains: (left, right) =>
    Array.isArray(left)
      ? has(left, right)
      : typeof left === 'string' && typeof right === 'string' && left.includes(right),
};

/** Throws ClaimCheckError for any syntax that is not supported, so that no part of a filter is ignored. */
export function parseClaimCheck(text: string): ClaimCheck {
  if (text.length > maxLength) throw new ClaimCheckError(`it has more than ${maxLength} characters`);
  const condition = new FilterParser(text.trim()).whole();
  return (claims) => condition(claims) === true;
}

/** The value at a path of names; undefined if there is none. */
export function claimAt(claims: unknown, path: readonly string[]): unknown {
  const member = (part: unknown, name: string): unknown =>
    isObject(part) && !Array.isArray(part) && Object.hasOwn(part, name) ? part[name] : undefined;
  return path.reduce(member, claims);
}

class FilterParser {
  private readonly text: string;
  private at = 0;

  constructor(text: string) {
    this.text = text;
  }

  whole(): Condition {
    const condition = this.alternatives(0);
    return this.take(/$/y) === null ? this.fail() : condition;
  }

  private alternatives(depth: number): Condition {
    return this.sequence(/\|\|/y, false, () => this.sequence(/&&/y, true, () => this.condition(depth)));
  }

  /** The conditions are evaluated for as long as they give `neutral`. */
  private sequence(separator: RegExp, neutral: boolean, next: () => Condition): Condition {
    const parts = [next()];
    while (this.take(separator) !== null) parts.push(next());
    return (claims) => {
      for (const part of parts) {
        const result = part(claims);
        if (result !== neutral) return result;
      }
      return neutral;
    };
  }

  private condition(depth: number): Condition {
    if (depth > maxDepth) throw new ClaimCheckError(`it has more than ${maxDepth} levels of parentheses`);
    const isNegated = this.take(/!/y) !== null;
    if (this.take(/\(/y) !== null) {
      const inner = this.alternatives(depth + 1);
      if (this.take(/\)/y) === null) this.fail();
      return isNegated ? (claims) => not(inner(claims)) : inner;
    }
    const path = this.path();
    const left = path === null ? this.literal() : valueAt(path);
    const operator = isNegated ? undefined : this.take(syntax.operator)?.[0].toLowerCase();
    if (operator !== undefined) return this.comparison(left, operator, path !== null);
    if (path === null) return this.fail();
    return (claims) => (claimAt(claims, path) === undefined) === isNegated;
  }

  private comparison(left: Operand, operator: string, isLeftPath: boolean): Condition {
    if (operator === '=~') return this.match(left);
    if (operator === 'size' || operator === 'empty') return this.length(left, operator);
    const path = this.path();
    const isEquality = operator === '==' || operator === '!=';
    const right = path === null ? this.literal() : valueAt(path);
    // Jayway compares arrays and objects in ways that depend on its JSON library.
    const isOfLists = (path === null && isObject(right({}))) || (!isLeftPath && isObject(left({})));
    if (isEquality && (isOfLists || (isLeftPath && path !== null))) this.fail();
    return (claims) => comparisons[operator](left(claims), right(claims));
  }

  private length(left: Operand, operator: 'size' | 'empty'): Condition {
    const wanted = this.literal()({});
    if (operator === 'size' ? !Number.isInteger(wanted) : typeof wanted !== 'boolean') this.fail();
    return (claims) => {
      const value = left(claims);
      if (typeof value !== 'string' && !isObject(value)) return false;
      if (operator === 'size') return (typeof value === 'string' || Array.isArray(value)) && value.length === wanted;
      return typeof value === 'string' || Array.isArray(value) ? (value.length === 0) === wanted : null;
    };
  }

  private match(left: Operand): Condition {
    const [, source, flags] = this.take(syntax.pattern) ?? this.fail();
    let pattern: JavaPattern;
    try {
      pattern = new JavaPattern(flags === '' ? source : `(?${flags})${source}`);
    } catch (error) {
      if (error instanceof PatternError) throw new ClaimCheckError('a regular expression is invalid', { cause: error });
      throw error;
    }
    const matches = (value: unknown): boolean =>
      pattern.matches(isText(value) || typeof value === 'boolean' ? String(value) : '');
    return (claims) => {
      const value = left(claims);
      try {
        return Array.isArray(value) ? value.some(matches) : matches(value);
      } catch (error) {
        if (error instanceof PatternEffortError) return null;
        throw error;
      }
    };
  }

  private path(): string[] | null {
    const found = this.take(syntax.path);
    return (
      found &&
      Array.from(found[0].matchAll(new RegExp(step, 'gu')), ([, name, inQuotes]) => name ?? inQuotes.slice(1, -1))
    );
  }

  private literal(): Operand {
    if (this.take(/\[/y) === null) {
      const value = this.scalar();
      return () => value;
    }
    const list: unknown[] = [];
    while (this.take(/\]/y) === null) {
      if (list.length > 0 && this.take(/,/y) === null) this.fail();
      list.push(this.scalar());
    }
    return () => list;
  }

  private scalar(): unknown {
    const [text] = this.take(syntax.scalar) ?? this.fail();
    return /^['"]/.test(text) ? text.slice(1, -1).replace(/\\(.)/g, '$1') : JSON.parse(text);
  }

  private take(pattern: RegExp): RegExpExecArray | null {
    while (this.text[this.at] === ' ') this.at++;
    pattern.lastIndex = this.at;
    const found = pattern.exec(this.text);
    if (found !== null) this.at = pattern.lastIndex;
    return found;
  }

  private fail(): never {
    throw new ClaimCheckError(`its syntax near character ${this.at + 1} is wrong or not supported`);
  }
}

/** A missing claim compares like null. */
function valueAt(path: readonly string[]): Operand {
  return (claims) => claimAt(claims, path) ?? null;
}
