/** The options of `npm run bench -- shards …`. */
import { type ParseArgsConfig, parseArgs } from 'node:util';
import { type Options, readCount, readOptions, usualWarmSeconds, wordsOf } from '../options.ts';
import { type Column, defaultColumns, parseColumns } from './columns.ts';
import { type RowName, rowNames } from './rows.ts';

export const usage = `usage: npm run bench -- shards [options]   the broker's cost at fixed loads: about twelve minutes
  --shards LIST       the columns (${defaultColumns}):
                        N         Millrace with N shards kept in use
                        cores=N   Millrace with its defaults, planning for N cores
                        default   Millrace with its defaults
                        kafka     Apache Kafka
                      A Millrace column that ends in @DIR runs the checkout in DIR, as in 4,4@../before
  --rows LIST         the rows (all):
                        rest        CPU and memory with 48 empty partitions, before any load
                        produce     16 batches of 16 KB in each request, 48 partitions, 4 connections, 50 MB/s
                        kcat        kcat reads 48 partitions
                        one-record  one record in each request, 2,000 requests a second
                        latency     end to end at 1,000 records a second
                        saturated   32 connections write 1 GB at full speed, to all 48 partitions in each request
                        rest-after  as rest, after the loads
  --warm S            seconds of warm-up for each column, divided among the chosen loads (${usualWarmSeconds})
  --rounds N          rounds of each column, in turn (3; a verdict needs 5)
  --seconds S         length of a round (2)
  --rate-factor X     multiplies the fixed rates (1)
  --port P --pid PID  start no broker, and put the load on the one at 127.0.0.1:P. Nothing is recorded
  --property k=v --log-root DIR --ballast-gb N (2) --results FILE   as of the suite
`;

export interface ShardsOptions {
  readonly columns: readonly Column[];
  /** In the order in which they are measured. */
  readonly rows: readonly RowName[];
  readonly rateFactor: number;
  readonly external: { readonly port: number; readonly pid: number } | null;
  readonly suite: Options;
}

const flags = {
  help: { type: 'boolean', default: false },
  shards: { type: 'string' },
  rows: { type: 'string', default: rowNames.join() },
  warm: { type: 'string', default: String(usualWarmSeconds) },
  rounds: { type: 'string', default: '3' },
  seconds: { type: 'string', default: '2' },
  'rate-factor': { type: 'string', default: '1' },
  port: { type: 'string' },
  pid: { type: 'string' },
  property: { type: 'string', multiple: true, default: [] },
  'log-root': { type: 'string' },
  'ballast-gb': { type: 'string', default: '2' },
  results: { type: 'string' },
} satisfies ParseArgsConfig['options'];

const suiteFlags = ['warm', 'rounds', 'seconds', 'property', 'log-root', 'ballast-gb', 'results'] as const;

/** Returns null if help was asked for. */
export function readShardsOptions(args: readonly string[], host: string): ShardsOptions | null {
  const { values } = parseArgs({ args: [...args], options: flags });
  if (values.help) return null;
  const rows = values.rows.split(',');
  const unknown = rows.find((row) => !(rowNames as readonly string[]).includes(row));
  if (unknown !== undefined) throw new Error(`there is no row "${unknown}": the rows are ${rowNames.join(', ')}`);
  for (const name of ['seconds', 'rate-factor'] as const) {
    if (!(Number(values[name]) > 0)) throw new Error(`--${name} must be a positive number, not "${values[name]}"`);
  }
  return {
    columns: parseColumns(values.shards ?? defaultColumns),
    rows: rowNames.filter((row) => rows.includes(row)),
    rateFactor: Number(values['rate-factor']),
    external: readExternal(values),
    suite: readOptions(wordsOf(values, suiteFlags), host)!,
  };
}

function readExternal({ port, pid, shards }: { port?: string; pid?: string; shards?: string }) {
  if (port === undefined && pid === undefined) return null;
  if (port === undefined || pid === undefined) throw new Error('--port and --pid must be given together');
  if (shards !== undefined) throw new Error('--shards cannot be used with --port, which starts no broker');
  return { port: readCount('--port', port), pid: readCount('--pid', pid) };
}
