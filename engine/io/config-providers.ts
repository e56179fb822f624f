/** Apache Kafka's three config providers, which take values from the environment, a properties file or a directory. */
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join, relative, sep } from 'node:path';
import { JavaPattern } from '../base/java-pattern/java-pattern.ts';
import { decodeProperties, parseProperties, propertiesLimits } from '../metadata/config/properties.ts';
import { replaceVariables } from '../metadata/config/providers.ts';
import { ConfigError } from '../metadata/config/types.ts';

/** Reads a value of `config.providers.NAME.param.*`. */
type Parameters = (name: string) => string | undefined;

/** The values at one path. Throws an error that says why there is no value. */
type Source = (key: string) => string;

/** Throws an error that says why the path cannot be used. */
type Provider = (path: string, parameter: Parameters) => Source;

const providers: ReadonlyMap<string, Provider> = new Map([
  ['org.apache.kafka.common.config.provider.EnvVarConfigProvider', fromEnvironment],
  ['org.apache.kafka.common.config.provider.FileConfigProvider', fromFile],
  ['org.apache.kafka.common.config.provider.DirectoryConfigProvider', fromDirectory],
]);

/**
 * Fills in the variables of `config.providers`. Apache Kafka leaves a variable without a value as text, and then uses
 * that as a password or a path; here it is refused. Throws ConfigError, which names no value.
 */
export function withProvidedValues(texts: ReadonlyMap<string, string>): Map<string, string> {
  if (!texts.has('config.providers')) return new Map(texts);
  const sources = new Map<string, Source>();
  let characters = 0;
  return replaceVariables(texts, ({ provider: alias, path, key }, name) => {
    try {
      const source = sources.get(`${alias}:${path}`) ?? sourceOf(texts, `config.providers.${alias}`, path);
      sources.set(`${alias}:${path}`, source);
      const value = source(key);
      characters += value.length;
      if (characters > propertiesLimits.characters) throw new Error('the values of all variables are too long');
      return value;
    } catch (error) {
      throw new ConfigError(`${name} gets no value from the provider ${alias}: ${(error as Error).message}`);
    }
  });
}

function sourceOf(texts: ReadonlyMap<string, string>, prefix: string, path: string): Source {
  const provider = providers.get(texts.get(`${prefix}.class`)?.trim() ?? '');
  if (provider === undefined) throw new Error(`${prefix}.class must be one of ${[...providers.keys()].join(', ')}`);
  return provider(path, (parameter) => texts.get(`${prefix}.param.${parameter}`));
}

function fromEnvironment(path: string, parameter: Parameters): Source {
  if (path !== '') throw new Error(`a variable of the environment has no path, but this one has ${path}`);
  const text = parameter('allowlist.pattern');
  const pattern = text === undefined ? null : new JavaPattern(text);
  return (key) => {
    if (pattern !== null && !pattern.matches(key)) throw new Error(`${key} does not match allowlist.pattern`);
    if (!Object.hasOwn(process.env, key)) throw new Error(`the environment has no ${key}`);
    return process.env[key]!;
  };
}

function fromFile(path: string, parameter: Parameters): Source {
  const values = parseProperties(decodeProperties(readSmall(allowed(path, parameter))));
  return (key) => {
    const value = values.get(key);
    if (value === undefined) throw new Error(`${path} has no key ${key}`);
    return value;
  };
}

function fromDirectory(path: string, parameter: Parameters): Source {
  const directory = allowed(path, parameter);
  const names = new Set(readdirSync(directory));
  return (key) => {
    if (!names.has(key)) throw new Error(`${path} has no file ${key}`);
    return new TextDecoder('utf-8', { fatal: true }).decode(readSmall(join(directory, key)));
  };
}

/** The path without links, if `allowed.paths` has it. */
function allowed(path: string, parameter: Parameters): string {
  if (path === '') throw new Error('the variable needs a path and a key');
  const real = realpathSync(path);
  const roots = parameter('allowed.paths') ?? '';
  const holds = (root: string): boolean => {
    if (!isAbsolute(root)) throw new Error(`${root} in allowed.paths is not absolute`);
    const below = relative(realpathSync(root), real);
    return below.split(sep)[0] !== '..' && !isAbsolute(below);
  };
  if (roots !== '' && !roots.split(',').some((root) => holds(root.trim()))) {
    throw new Error(`${path} is not in allowed.paths`);
  }
  return real;
}

function readSmall(path: string): Uint8Array {
  const found = statSync(path);
  if (!found.isFile()) throw new Error(`${path} is not a file`);
  if (found.size > propertiesLimits.characters) {
    throw new Error(`${path} has more than ${propertiesLimits.characters} bytes`);
  }
  return readFileSync(path);
}
