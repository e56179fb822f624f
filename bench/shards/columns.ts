/** The columns of the table: which broker runs, with which properties. */
import { basename, resolve } from 'node:path';
import { shardProperties } from '../harness/scenarios/scaling.ts';
import { readCount } from '../options.ts';

export interface Column {
  /** Names the column in the table and in the results. It never holds a path. */
  readonly label: string;
  readonly name: 'ours' | 'peer';
  readonly properties: Readonly<Record<string, string>>;
  /** The root of another checkout of Millrace. */
  readonly checkout?: string;
}

export const defaultColumns = '1,4,16,cores=16,cores=64,kafka';

/** Parses a list such as `1,4,4@../before,cores=64,default,kafka`. */
export function parseColumns(list: string): Column[] {
  const columns = list.split(',').map(parseColumn);
  const repeated = columns.find(({ label }, index) => columns.findIndex((other) => other.label === label) !== index);
  if (repeated !== undefined) throw new Error(`--shards names the column ${repeated.label} twice`);
  return columns;
}

function parseColumn(text: string): Column {
  if (text === 'kafka') return { label: 'kafka', name: 'peer', properties: {} };
  const [setting, directory] = text.split(/@(.+)/s);
  const column = parseSetting(setting);
  if (directory === undefined) return column;
  const checkout = resolve(directory);
  return { ...column, label: `${column.label}@${basename(checkout)}`, checkout };
}

function parseSetting(text: string): Column {
  if (text === 'default') return { label: text, name: 'ours', properties: {} };
  if (text.startsWith('cores=')) {
    const cores = readCount('cores', text.slice('cores='.length));
    return { label: text, name: 'ours', properties: { 'millrace.cores': String(cores) } };
  }
  if (!/^\d+$/.test(text)) throw new Error(`a column is a number of shards, cores=N, default or kafka, not "${text}"`);
  return { label: `shards=${text}`, name: 'ours', properties: shardProperties(readCount('shards', text)) };
}
