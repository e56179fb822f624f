import { inspect } from 'node:util';
import { didYouMean } from '#engine/base/similar-word.ts';

const maxInt32 = 2 ** 31 - 1;
const maxTextLength = 32_767;

/**
 * Validates an object from untyped code or JSON. Each error is a RangeError whose message begins with the field.
 * Unknown fields are errors too, since a mistyped filter would make a rule match everything.
 */
export class FieldReader {
  private readonly fields: Readonly<Record<string, unknown>>;
  private readonly prefix: string;

  constructor(given: unknown, what: string, known: readonly string[], prefix = '') {
    if (typeof given !== 'object' || given === null || Array.isArray(given)) {
      throw new RangeError(`${what} must be an object, not ${formatValue(given)}`);
    }
    const unknown = Object.keys(given).find((name) => !known.includes(name));
    if (unknown !== undefined) {
      const hint = didYouMean(unknown, known) || `; it has ${known.join(', ') || 'none'}`;
      throw new RangeError(`${prefix}${unknown}: ${what} has no such field${hint}`);
    }
    this.fields = given as Record<string, unknown>;
    this.prefix = prefix;
  }

  /** Null counts as absent, because other languages write that for a field that is not set. */
  value(name: string): unknown {
    return this.fields[name] ?? undefined;
  }

  text(name: string): string {
    const value = this.value(name);
    if (typeof value === 'string' && value !== '' && value.length <= maxTextLength) return value;
    throw new RangeError(`${this.prefix}${name}: a non-empty string is expected, not ${formatValue(value)}`);
  }

  integer(name: string, min: number, max = maxInt32): number {
    const value = this.value(name);
    if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value;
    throw new RangeError(
      `${this.prefix}${name}: an integer from ${min} to ${max} is expected, not ${formatValue(value)}`,
    );
  }

  optionalText(name: string): string | undefined {
    return this.value(name) === undefined ? undefined : this.text(name);
  }

  optionalInteger(name: string, min: number): number | undefined {
    return this.value(name) === undefined ? undefined : this.integer(name, min);
  }
}

function formatValue(value: unknown): string {
  return inspect(value, { depth: 0, maxStringLength: 40, maxArrayLength: 3, breakLength: Number.POSITIVE_INFINITY });
}
