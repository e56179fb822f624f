import { CommandError } from '#features/common/command-error.ts';
import type { Arguments } from '../../kit/argument-parser.ts';

/** The bit widths of Java's integer types. */
const bits = { Short: 16, Integer: 32, Long: 64 } as const;

/** Throws CommandError unless the value is an integer of that type. */
export function longArgument(given: Arguments, name: string, type: keyof typeof bits = 'Long'): bigint | undefined {
  const text = given.value(name);
  if (text === undefined) return undefined;
  if (/^[+-]?\d{1,20}$/.test(text)) {
    const value = BigInt(text.replace('+', ''));
    if (BigInt.asIntN(bits[type], value) === value) return value;
  }
  throw new CommandError(`kafka-transactions.sh: error: argument --${name}: could not convert '${text}' to ${type}`);
}

/** Throws CommandError. */
export function integerArgument(
  given: Arguments,
  name: string,
  type: 'Short' | 'Integer' = 'Integer',
): number | undefined {
  const value = longArgument(given, name, type);
  return value === undefined ? undefined : Number(value);
}
