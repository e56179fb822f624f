/**
 * Parses the tables in ./definitions, which have one key per line:
 *
 *     name | type | default | valid values | importance | update mode | documentation
 *
 * A default of `null` is Kafka's null, and `required` means that the key must be set. For valid values, see
 * ./validators.ts. The update mode applies to broker keys: topic, group and client metrics keys are always dynamic. `no
 * effect` after the mode marks a key that Millrace ignores, as shown in docs/reference/configuration.md and the startup
 * warnings.
 */
import { assert } from '../../base/assert.ts';
import { type ConfigKey, type ConfigType, type Importance, parseType, type UpdateMode } from './types.ts';
import { parseValidator } from './validators.ts';

export function readTable(table: string, internal: (name: string) => boolean): ConfigKey[] {
  const keys: ConfigKey[] = [];
  for (const line of table.split('\n')) {
    if (line !== '') keys.push(readLine(line, internal));
  }
  return keys;
}

function readLine(line: string, internal: (name: string) => boolean): ConfigKey {
  const cells = line.split('|').map((cell) => cell.trim());
  assert(cells.length === 7, `a table line needs seven cells: ${line}`);
  const [name, type, written, valid, importance, mode, documentation] = cells;
  const [updateMode, inert] = mode.split(', ');
  assert(inert === undefined || inert === 'no effect', `an unknown word after the update mode: ${line}`);
  const configType = type as ConfigType;
  const defaultValue = written === 'required' ? undefined : parseDefault(name, written, configType);
  return {
    name,
    type: configType,
    defaultValue,
    validator: parseValidator(valid, configType, defaultValue === null),
    valid,
    importance: importance as Importance,
    mode: updateMode as UpdateMode,
    hasEffect: inert === undefined,
    documentation,
    internal: internal(name),
  };
}

function parseDefault(name: string, written: string, type: ConfigType): ConfigKey['defaultValue'] {
  return written === 'null' ? null : parseType(name, written, type);
}
