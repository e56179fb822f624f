/** `npm run bench -- shards`: what fixed loads cost Millrace with different numbers of shards, and Apache Kafka. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { kcatPath } from '../../test/support/clients/kcat.ts';
import { holdMemory } from '../ballast.ts';
import { exitOnSignals } from '../children.ts';
import { withMemoryDisk } from '../memory-disk.ts';
import { logRoot } from '../peer/node-properties.ts';
import { canStartOurs } from '../peer/ours.ts';
import { Progress } from '../progress.ts';
import { record } from '../report.ts';
import { measureRows } from './measure.ts';
import { readShardsOptions, type ShardsOptions, usage } from './options.ts';
import { linesOf } from './results.ts';
import { externalSide, type Side, startSide, withTopic } from './side.ts';
import { tableOfRow } from './table.ts';

export async function shardsCommand(args: readonly string[]): Promise<void> {
  const options = readShardsOptions(args, hostname());
  if (options === null) return void process.stdout.write(usage);
  checkPrerequisites(options);
  exitOnSignals();
  const { external } = options;
  if (external !== null) await report([externalSide(external.port, external.pid)], options);
  else await withMemoryDisk(options.suite, (suite) => startAndReport({ ...options, suite }));
}

function checkPrerequisites({ rows, columns, external }: ShardsOptions): void {
  if (rows.includes('kcat') && kcatPath() === null) throw new Error('kcat is not installed: leave it out of --rows');
  if (external !== null && !existsSync(`/proc/${external.pid}`)) throw new Error(`there is no process ${external.pid}`);
  for (const { checkout } of columns) {
    if (checkout !== undefined && !canStartOurs(checkout)) throw new Error(`${checkout} is not a checkout of Millrace`);
  }
}

async function startAndReport(options: ShardsOptions): Promise<void> {
  const release = await holdMemory(logRoot(options.suite.logRoot), options.suite.ballastGb);
  const sides: Side[] = [];
  try {
    for (const column of options.columns) {
      const side = await startSide(column, options.suite);
      sides.push(side);
      // Once it serves a partition, its start is complete and no timeout of the start can expire.
      await withTopic(side, 1, async () => {});
      side.suspend();
    }
    await report(sides, options);
  } finally {
    await Promise.all(sides.map((side) => side.stop()));
    release();
  }
}

async function report(sides: readonly Side[], options: ShardsOptions): Promise<void> {
  const startedAt = new Date().toISOString();
  const progress = new Progress(process.stderr);
  for await (const result of measureRows(sides, options, progress)) {
    progress.clear();
    process.stdout.write(tableOfRow(result.row, result.cells));
    for (const doubt of result.doubts) process.stdout.write(`Not reliable: ${doubt}.\n`);
    if (options.external !== null) continue;
    for (const line of linesOf(result, options, startedAt)) record(line, options.suite.results);
  }
}
