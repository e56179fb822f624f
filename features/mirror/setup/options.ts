/** Parses mirror options from flags and declaration files. Parsers throw InvalidArgumentError. */
import { InvalidArgumentError } from 'commander';
import { addressText, parseAddresses } from '#client/addresses.ts';
import { JavaPattern } from '#engine/base/java-pattern/java-pattern.ts';
import { PatternError } from '#engine/base/java-pattern/nodes.ts';
import { CommandError } from '../../common/command-error.ts';
import { readTime } from '../../common/text/time.ts';
import { durationMs, size, unitMs } from '../../common/text/units.ts';
import type { MirrorOptions } from '../admin/definitions.ts';

export const defaultOptions: Omit<MirrorOptions, 'bootstrapServers' | 'topicsInclude'> = {
  topicsExclude: [],
  groupsInclude: ['.*'],
  groupsExclude: [],
  topicPropertiesExclude: [],
  copiesAcls: false,
  schemaRegistryUrl: null,
  throttledRate: null,
  replicationFactor: null,
  refreshIntervalMs: 10_000,
  isReverse: false,
  startTimeMs: null,
  localRetentionBytes: null,
};

/** Commas separate patterns, except in `{1,3}`, in `[a,b]` and after a backslash. */
export function parsePatterns(text: string, earlier: readonly string[] = []): string[] {
  const patterns = text.match(/(?:\\.|\[(?:\\.|[^\]\\]){0,200}\]|\{[\d,]{1,20}\}|[^,])+/gs) ?? [];
  const given = patterns.map((pattern) => pattern.trim()).filter((pattern) => pattern !== '');
  return [...new Set([...earlier, ...given.map(checkedPattern)])];
}

export function checkedPattern(text: string): string {
  try {
    new JavaPattern(text);
    return text;
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    const hint = text.startsWith('*') ? ' Write .* for any characters.' : '';
    throw new InvalidArgumentError(`"${text}" is not a regular expression: ${error.message.split('\n')[0]}.${hint}`);
  }
}

/** Exact names, separated by commas. A backslash makes a comma part of a group's name. */
export function parseNames(text: string, earlier: readonly string[] = []): string[] {
  const names = text.split(/(?<!\\),/).map((name) => name.replaceAll('\\,', ',').trim());
  if (names.includes('')) throw new InvalidArgumentError('A name is missing.');
  return [...new Set([...earlier, ...names])];
}

/** Like `parsePatterns`, but rejects an empty list, which these commands would treat as the whole mirror. */
export function parseNonEmptyPatterns(text: string, earlier: readonly string[] = []): string[] {
  const patterns = parsePatterns(text, earlier);
  if (patterns.length === 0) throw new InvalidArgumentError('A pattern is missing.');
  return patterns;
}

export function parseStartTime(text: string): number {
  try {
    const { timeMs } = readTime(text, 'The start time');
    if (timeMs > 0 && timeMs <= Date.now()) return timeMs;
  } catch (error) {
    throw error instanceof CommandError ? new InvalidArgumentError(`${error.message}.`) : error;
  }
  throw new InvalidArgumentError('The start time must lie between 1970 and now.');
}

export function parseServers(text: string): string {
  try {
    return parseAddresses(text).map(addressText).join(',');
  } catch (error) {
    throw error instanceof RangeError ? new InvalidArgumentError(`${error.message}.`) : error;
  }
}

export const parseRefreshInterval = durationMs('s', 100, unitMs.h);
export const parseLocalRetention = size(1e3, 1e15);
