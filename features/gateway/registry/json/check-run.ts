import type { TextMatcher } from './patterns.ts';

/** The state of one validation of a JSON value. */
export class Validation {
  /** The path of the violation, innermost first. */
  readonly path: (string | number)[] = [];
  /** The base URIs of the enclosing schemas, outermost first. Tracked only for schemas with dynamic references. */
  readonly scopes: string[] = [];
  /** Matches a string against a pattern, which may be slow. */
  readonly isMatch: (pattern: TextMatcher, text: string) => boolean;

  constructor(isMatch: (pattern: TextMatcher, text: string) => boolean = (pattern, text) => pattern(text)) {
    this.isMatch = isMatch;
  }

  /** Runs a check whose failure does not fail the whole value. */
  accepts(check: JsonCheck, value: unknown, seen: EvaluatedKeys | null): boolean {
    const { length } = this.path;
    if (check(value, this, seen) === null) return true;
    this.path.length = length;
    return false;
  }

  /** Checks a property or item, and records the path on failure. */
  within(key: string | number, check: JsonCheck, value: unknown): string | null {
    const misfit = check(value, this, null);
    if (misfit !== null) this.path.push(key);
    return misfit;
  }
}

/** Returns the violated requirement, or null if the value is valid. */
export type JsonCheck = (value: unknown, run: Validation, seen: EvaluatedKeys | null) => string | null;

/** The properties and items evaluated so far, for `unevaluatedProperties` and `unevaluatedItems`. */
export class EvaluatedKeys {
  readonly keys = new Set<string | number>();

  add(other: EvaluatedKeys): void {
    for (const key of other.keys) this.keys.add(key);
  }
}
