/** BROKER_LOGGER resources (KIP-412). Each node serves its own, and the levels last until it stops. */
import { isLoggerName, type LevelName, type LoggerName, type LogLevels, levelNames } from '../base/log-levels.ts';
import { configOperation } from '../metadata/config/codes.ts';
import type { DescribedConfig, DescribeOptions } from '../metadata/config/describe.ts';
import { configSource } from '../metadata/config/describe.ts';
import { errorCode } from '../protocol/errors.ts';

interface Change {
  readonly name: string;
  readonly value: string | null;
  readonly configOperation?: number;
}

interface Outcome {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

const settableLevels = levelNames.filter((level) => level !== 'OFF').toSorted();

export function describeLoggers(levels: LogLevels, { keys }: DescribeOptions): DescribedConfig[] {
  const common = { source: configSource.dynamicBrokerLoggerConfig, isSensitive: false, readOnly: false, synonyms: [] };
  return levels
    .list()
    .filter(([name]) => !keys?.length || keys.includes(name))
    .map(([name, value]) => ({ ...common, name, value, configType: 0, documentation: '' }));
}

/** Applies all changes, or none if one is invalid. */
export function alterLoggers(levels: LogLevels, changes: readonly Change[], validateOnly: boolean): Outcome {
  const refused = changes.map(validationError).find((problem) => problem !== null);
  if (refused !== undefined) return refused;
  for (const { name, value, configOperation: operation } of validateOnly ? [] : changes)
    levels.set(name as LoggerName, operation === configOperation.delete ? null : (value as LevelName));
  return { errorCode: errorCode.NONE, errorMessage: null };
}

function validationError({ name, value, configOperation: operation = configOperation.set }: Change): Outcome | null {
  const invalidRequest = (errorMessage: string): Outcome => ({ errorCode: errorCode.INVALID_REQUEST, errorMessage });
  const invalidConfig = (errorMessage: string): Outcome => ({ errorCode: errorCode.INVALID_CONFIG, errorMessage });
  if (operation === configOperation.append || operation === configOperation.subtract) {
    const word = operation === configOperation.append ? 'APPEND' : 'SUBTRACT';
    return invalidRequest(`${word} operation is not allowed for the BROKER_LOGGER resource`);
  }
  if (operation !== configOperation.set && operation !== configOperation.delete)
    return invalidRequest(`Unknown operation type ${operation} is not allowed for the BROKER_LOGGER resource`);
  if (!isLoggerName(name)) return invalidConfig(`Logger ${name} does not exist!`);
  if (operation === configOperation.delete)
    return name === 'root' ? invalidRequest('Removing the log level of the root logger is not allowed') : null;
  if (settableLevels.some((level) => level === value)) return null;
  return invalidConfig(
    `Cannot set the log level of ${name} to ${value} as it is not a supported log level. Valid log levels are ${settableLevels.join(', ')}`,
  );
}
