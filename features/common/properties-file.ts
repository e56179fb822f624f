import { readFileSync } from 'node:fs';
import { withProvidedValues } from '#engine/io/config-providers.ts';
import { resolveNodeProperties } from '#engine/io/unsupported-classes.ts';
import { type BrokerConfig, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { PropertiesError, parseProperties } from '#engine/metadata/config/properties.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { CommandError, SettingsError } from './command-error.ts';

/** Reads the configuration in a properties file, with the overrides of the command line. Throws CommandError. */
export function readBrokerConfig(path: string, overrides: readonly (readonly [string, string])[] = []): BrokerConfig {
  const properties = readPropertiesAsWritten(path);
  for (const [key, value] of overrides) properties.set(key, value);
  try {
    return parseBrokerConfig(resolveNodeProperties(properties));
  } catch (error) {
    if (error instanceof ConfigError) throw new CommandError(error.message);
    throw error;
  }
}

/** Reads settings, with the values of their config providers. Throws SettingsError. */
export function readPropertiesFile(path: string): Map<string, string> {
  try {
    return withProvidedValues(readPropertiesAsWritten(path));
  } catch (error) {
    throw error instanceof ConfigError ? new SettingsError(`${path}: ${error.message}`) : error;
  }
}

/**
 * Does not resolve config providers, so the result can be shown or passed on without their secrets. Throws
 * SettingsError.
 */
export function readPropertiesAsWritten(path: string): Map<string, string> {
  try {
    return parseProperties(new TextDecoder().decode(readFileSync(path)));
  } catch (error) {
    if (error instanceof PropertiesError) throw new SettingsError(`${path}: ${error.message}`);
    throw new SettingsError(`Cannot read ${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** A running node's file may have been deleted, leaving only its command line to describe it. */
export function readPropertiesIfPresent(path: string): Map<string, string> {
  try {
    return readPropertiesAsWritten(path);
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return new Map();
  }
}
