/** Validates options at run time, for users without TypeScript. */
import { didYouMean } from '#engine/base/similar-word.ts';
import type { BrokerOptions, ClusterOptions, GroupOptions, LogLevel, ReadOptions, TopicOptions } from './types.ts';

type Names<Options> = Readonly<Record<keyof Options, true>>;

export const brokerOptionNames: Names<BrokerOptions> = {
  topics: true,
  properties: true,
  port: true,
  directory: true,
  logLevel: true,
};
export const clusterOptionNames: Names<ClusterOptions> = { ...brokerOptionNames, nodes: true };
export const groupOptionNames: Names<GroupOptions> = { timeoutMs: true, members: true };
export const readOptionNames: Names<ReadOptions & { as: string }> = {
  timeoutMs: true,
  count: true,
  partition: true,
  committed: true,
  as: true,
};
const ofTopic: Names<TopicOptions> = { partitions: true, replicas: true, configs: true };
const logLevels: Names<Record<LogLevel, true>> = { debug: true, info: true, warn: true, error: true, silent: true };

/** Warns about the first unknown option instead of throwing, so that existing programs keep working. */
export function checkNames(given: object, known: object, where: string): void {
  const problem = unknownName(given, known, where);
  if (problem !== undefined) process.emitWarning(problem);
}

/** Throws RangeError for the first unknown option. */
export function requireKnownNames(given: object, known: object, where: string): void {
  const problem = unknownName(given, known, where);
  if (problem !== undefined) throw new RangeError(problem);
}

function unknownName(given: object, known: object, where: string): string | undefined {
  const names = Object.keys(known);
  const unknown = Object.keys(given).find((name) => !names.includes(name));
  return unknown === undefined ? undefined : `${where}: there is no option ${unknown}${didYouMean(unknown, names)}`;
}

/** Throws RangeError. */
export function checkTopics(topics: unknown): void {
  if (Array.isArray(topics) && topics.every((name) => typeof name === 'string')) return;
  if (!isObject(topics))
    throw new RangeError('topics: a list of names, or an object with options by name, is expected');
  for (const [name, options] of Object.entries(topics)) {
    if (!isObject(options)) throw new RangeError(`topics: ${name} needs an object with its options, such as {}`);
    checkNames(options, ofTopic, `topics: ${name}`);
  }
}

/** Null counts as unset. Throws RangeError. */
export function checkOptions(options: ClusterOptions): void {
  const { topics, properties, port, directory, logLevel } = options;
  if (topics !== undefined) checkTopics(topics);
  if (!isObject(properties ?? {})) {
    throw new RangeError('properties: an object with values by key is expected');
  }
  if (!Number.isInteger(port ?? 0) || (port ?? 0) < 0 || (port ?? 0) > 65_535) {
    throw new RangeError(`port: a number from 0 to 65535 is expected, not ${port}`);
  }
  if (directory !== undefined && typeof directory !== 'string') throw new RangeError('directory: a path is expected');
  if (!Object.hasOwn(logLevels, logLevel ?? 'warn')) {
    throw new RangeError(`logLevel: one of ${Object.keys(logLevels).join(', ')} is expected, not ${logLevel}`);
  }
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
