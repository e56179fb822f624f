/** Apache Kafka's three config providers, which take values from the environment, a properties file or a directory. */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, isAbsolute, join, relative, sep } from 'node:path';
import { JavaPattern } from '../base/java-pattern/java-pattern.ts';
import { parseProperties, propertiesLimits } from '../metadata/config/properties.ts';
import { replaceVariables } from '../metadata/config/providers.ts';
import { ConfigError } from '../metadata/config/types.ts';

/** Reads a value of `config.providers.NAME.param.*`. */
type Parameters = (name: string) => string | undefined;

/** Looks up a key at one path. Throws a descriptive error if it has no value. */
type Source = (key: string) => string;

/** Reads a file. Throws if it exceeds the per-file or the total size limit. */
type Reader = (path: string) => Uint8Array;

/** Throws an error that says why the path cannot be used. */
type Provider = (path: string, parameter: Parameters, read: Reader) => Source;

/** Parsed files are kept until all variables are filled in. */
const maxBytesOfAllFiles = 4 * propertiesLimits.characters;

const providers: ReadonlyMap<string, Provider> = new Map([
  ['org.apache.kafka.common.config.provider.EnvVarConfigProvider', fromEnvironment],
  ['org.apache.kafka.common.config.provider.FileConfigProvider', fromFile],
  ['org.apache.kafka.common.config.provider.DirectoryConfigProvider', fromDirectory],
]);

/**
 * Resolves the variables of `config.providers`. Apache Kafka leaves an unresolved variable as text, and then uses it as
 * a password or a path; Millrace throws a ConfigError, which reveals no values.
 */
export function withProvidedValues(texts: ReadonlyMap<string, string>): Map<string, string> {
  if (!texts.has('config.providers')) return new Map(texts);
  const sources = new Map<string, Source>();
  const read = limitedReader();
  let characters = 0;
  return replaceVariables(texts, ({ provider: alias, path, key }, name) => {
    try {
      const source = sources.get(`${alias}:${path}`) ?? sourceOf(texts, `config.providers.${alias}`, path, read);
      sources.set(`${alias}:${path}`, source);
      const value = source(key);
      characters += value.length;
      if (characters > propertiesLimits.characters)
        throw new Error('the combined values of the variables are too long');
      return value;
    } catch (error) {
      throw new ConfigError(`${name} cannot be resolved by the provider ${alias}: ${(error as Error).message}`);
    }
  });
}

/** One message for each provider that a variable uses, and whose class is not built in. */
export function unsupportedProviders(texts: ReadonlyMap<string, string>): string[] {
  const keys = new Set<string>();
  replaceVariables(texts, ({ provider }) => {
    keys.add(`config.providers.${provider}.class`);
    return '';
  });
  return [...keys]
    .filter((key) => texts.has(key) && !providers.has(texts.get(key)!.trim()))
    .map(
      (key) =>
        `${key}=${texts.get(key)}: Java classes cannot be loaded. Instead, put its values into files or environment ` +
        `variables, and use one of ${[...providers.keys()].join(', ')}`,
    );
}

function sourceOf(texts: ReadonlyMap<string, string>, prefix: string, path: string, read: Reader): Source {
  const provider = providers.get(texts.get(`${prefix}.class`)?.trim() ?? '');
  if (provider === undefined) throw new Error(`${prefix}.class must be one of ${[...providers.keys()].join(', ')}`);
  return provider(path, (parameter) => texts.get(`${prefix}.param.${parameter}`), read);
}

function fromEnvironment(path: string, parameter: Parameters): Source {
  if (path !== '') throw new Error(`an environment variable cannot have a path, but this one has ${path}`);
  const text = parameter('allowlist.pattern');
  const pattern = text === undefined ? null : new JavaPattern(text);
  return (key) => {
    if (pattern !== null && !pattern.matches(key)) throw new Error(`${key} does not match allowlist.pattern`);
    if (!Object.hasOwn(process.env, key)) throw new Error(`the environment variable ${key} is not set`);
    return process.env[key]!;
  };
}

function fromFile(path: string, parameter: Parameters, read: Reader): Source {
  const values = parseProperties(new TextDecoder().decode(read(requireAllowedPath(path, parameter))));
  return (key) => {
    const value = values.get(key);
    if (value === undefined) throw new Error(`${path} has no key ${key}`);
    return value;
  };
}

function fromDirectory(path: string, parameter: Parameters, read: Reader): Source {
  const directory = requireAllowedPath(path, parameter);
  return (key) => {
    const file = join(directory, key);
    if (key === '' || key !== basename(key) || !existsSync(file)) throw new Error(`${path} has no file ${key}`);
    return new TextDecoder('utf-8', { fatal: true }).decode(read(file));
  };
}

/** Resolves symlinks, and checks the result against `allowed.paths`. */
function requireAllowedPath(path: string, parameter: Parameters): string {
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

function limitedReader(): Reader {
  let bytes = 0;
  return (path) => {
    const found = statSync(path);
    if (!found.isFile()) throw new Error(`${path} is not a file`);
    if (found.size > propertiesLimits.characters) {
      throw new Error(`${path} has more than ${propertiesLimits.characters} bytes`);
    }
    bytes += found.size;
    if (bytes > maxBytesOfAllFiles) throw new Error(`all files together have more than ${maxBytesOfAllFiles} bytes`);
    return readFileSync(path);
  };
}
