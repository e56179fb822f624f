/** Validates parsed JSON against a type. Fields that a shape does not declare are dropped. */

/** The value at `path` does not match the format. */
export class ShapeError extends Error {
  override readonly name = 'ShapeError';
  path = '';
}

/** Returns the value, or throws ShapeError. */
export type Shape<T> = (value: unknown) => T;

function where<T>(expected: string, holds: (value: unknown) => boolean): Shape<T> {
  return (value) => {
    if (holds(value)) return value as T;
    throw new ShapeError(`must be ${expected}`);
  };
}

export const text = where<string>('text', (value) => typeof value === 'string');
export const flag = where<boolean>('true or false', (value) => typeof value === 'boolean');
export const number = where<number>('a number', Number.isFinite);

export function whole(min: number, max = Number.MAX_SAFE_INTEGER): Shape<number> {
  const holds = (value: number): boolean => Number.isInteger(value) && value >= min && value <= max;
  return where(`a whole number from ${min} to ${max}`, (value) => holds(value as number));
}

export function matching(expected: string, pattern: RegExp): Shape<string> {
  return where(expected, (value) => typeof value === 'string' && pattern.test(value));
}

export function oneOf<const T extends string>(...choices: readonly T[]): Shape<T> {
  return where(`one of ${choices.join(', ')}`, (value) => choices.includes(value as T));
}

export function orNull<T>(shape: Shape<T>): Shape<T | null> {
  return (value) => (value === null ? null : shape(value));
}

/** For a field that older releases did not write. */
export function optional<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value) => (value === undefined ? undefined : shape(value));
}

const anyList = where<readonly unknown[]>('a list', Array.isArray);
const anyObject = where<Readonly<Record<string, unknown>>>(
  'an object',
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
);

export function listOf<T>(shape: Shape<T>): Shape<readonly T[]> {
  return (value) => anyList(value).map((each, index) => checkChild(index, shape, each));
}

export function mapOf<T>(shape: Shape<T>): Shape<Readonly<Record<string, T>>> {
  return (value) => {
    return Object.fromEntries(
      Object.entries(anyObject(value)).map(([key, each]) => [key, checkChild(key, shape, each)]),
    );
  };
}

export function fields<T>(shapes: { readonly [Key in keyof T]-?: Shape<T[Key]> }): Shape<T> {
  const entries = Object.entries<Shape<unknown>>(shapes);
  return (value) => {
    const found = anyObject(value);
    const checked: Record<string, unknown> = {};
    for (const [key, shape] of entries) {
      const field = checkChild(key, shape, found[key]);
      if (field !== undefined) checked[key] = field;
    }
    return checked as T;
  };
}

/** Adds a cross-field constraint. `faultIn` returns an error message, or null. */
export function ruled<T>(shape: Shape<T>, faultIn: (value: T) => string | null): Shape<T> {
  return (value) => {
    const checked = shape(value);
    const fault = faultIn(checked);
    if (fault !== null) throw new ShapeError(fault);
    return checked;
  };
}

function checkChild<T>(key: string | number, shape: Shape<T>, value: unknown): T {
  try {
    return shape(value);
  } catch (error) {
    if (error instanceof ShapeError) error.path = `/${key}${error.path}`;
    throw error;
  }
}
