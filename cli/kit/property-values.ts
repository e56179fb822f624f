/** Parses the property values of Apache Kafka's clients, with the same error messages. */
import { CommandError } from '#features/common/command-error.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';

export type PropertyValues = ReadonlyMap<string, string>;

const maxOf = { INT: 2 ** 31 - 1, LONG: Number.MAX_SAFE_INTEGER } as const;

function invalidValueError(key: string, text: string, why: string): CommandError {
  return new CommandError(`Invalid value ${text} for configuration ${key}: ${why}`);
}

/** Undefined for a key that is not set. Throws CommandError. */
export function integerProperty(
  properties: PropertyValues,
  key: string,
  type: keyof typeof maxOf,
  min = 0,
): number | undefined {
  const text = properties.get(key);
  if (text === undefined) return undefined;
  const value = Number(text);
  if (!/^\s*[+-]?\d+\s*$/.test(text) || Math.abs(value) > maxOf[type]) {
    throw invalidValueError(key, text, `Not a number of type ${type}`);
  }
  if (value < min) throw invalidValueError(key, text.trim(), `Value must be at least ${min}`);
  return value;
}

/** Looks up the value in `choices`. Throws CommandError if it is not listed. */
export function choiceProperty<Choice>(
  properties: PropertyValues,
  key: string,
  choices: Readonly<Record<string, Choice>> | ReadonlyMap<string, Choice>,
): Choice | undefined {
  const text = properties.get(key);
  if (text === undefined) return undefined;
  const known = choices instanceof Map ? choices : new Map(Object.entries(choices));
  const choice = known.get(text.trim());
  if (choice !== undefined) return choice;
  throw invalidValueError(key, text, `String must be one of: ${[...known.keys()].join(', ')}`);
}

/** Throws CommandError. */
export function booleanProperty(properties: PropertyValues, key: string): boolean | undefined {
  const text = properties.get(key)?.trim().toLowerCase();
  if (text === undefined) return undefined;
  if (text === 'true' || text === 'false') return text === 'true';
  throw invalidValueError(key, properties.get(key)!, 'Expected value to be either true or false');
}

/** Reads `key=value` words; a value may be missing and may hold further `=`. */
function keyValues(words: readonly string[]): Map<string, string> {
  return new Map(
    words.map((word) => {
      const at = word.indexOf('=');
      return at < 0 ? [word, ''] : [word.slice(0, at), word.slice(at + 1)];
    }),
  );
}

/** Merges an optional properties file with command-line overrides. Throws CommandError. */
export function fileAndValues(file: string | undefined, words: readonly string[]): Map<string, string> {
  return new Map([...(file === undefined ? [] : readPropertiesFile(file)), ...keyValues(words)]);
}
