/** `npm run bench -- shards`: what fixed loads cost Millrace with different numbers of shards, and Apache Kafka. */

import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { pause } from '#features/common/pause.ts';
import { kcatPath } from '#test/support/clients/kcat.ts';
import { exitOnSignals } from '../children.ts';
import { monitorMachine, stealWarnings } from '../harness/cluster/host-noise.ts';
import { reportLines } from '../harness/results/tables.ts';
import { canStartOurs } from '../peer/ours.ts';
import { Progress } from '../progress.ts';
import { record } from '../report.ts';
import { measuredRounds } from '../rounds.ts';
import { withLogRoot } from '../steps.ts';
import { readShardsOptions, type ShardsOptions, usage } from './options.ts';
import { linesOf, type RowResult, reportOfRow } from './results.ts';
import { isLoad, type RowName, rounds } from './rows.ts';
import { externalSide, type Side, startSide, withTopic } from './side.ts';

/** A broker compiles code and collects garbage for some seconds after a start or a load. */
const maxSettleSeconds = 10;

export async function shardsCommand(args: readonly string[]): Promise<void> {
  const options = readShardsOptions(args, hostname());
  if (options === null) return void process.stdout.write(usage);
  checkPrerequisites(options);
  exitOnSignals();
  const { external } = options;
  if (external !== null) await report([externalSide(external.port, external.pid)], options);
  else await withLogRoot(options.suite, (suite) => startAndReport({ ...options, suite }));
}

function checkPrerequisites({ rows, columns, external }: ShardsOptions): void {
  if (rows.includes('kcat') && kcatPath() === null) throw new Error('kcat is not installed: leave it out of --rows');
  if (external !== null && !existsSync(`/proc/${external.pid}`)) throw new Error(`there is no process ${external.pid}`);
  for (const { checkout } of columns) {
    if (checkout !== undefined && !canStartOurs(checkout)) throw new Error(`${checkout} is not a checkout of Millrace`);
  }
}

async function startAndReport(options: ShardsOptions): Promise<void> {
  const sides: Side[] = [];
  try {
    for (const column of options.columns) {
      const side = await startSide(column, options.suite);
      sides.push(side);
      // Once the broker serves a partition, startup is complete and no startup timeout can expire.
      await withTopic(side, 1, async () => {});
      side.suspend();
    }
    await report(sides, options);
  } finally {
    await Promise.all(sides.map((side) => side.stop()));
  }
}

async function report(sides: readonly Side[], options: ShardsOptions): Promise<void> {
  const startedAt = new Date().toISOString();
  const progress = new Progress(process.stderr);
  for (const [index, row] of options.rows.entries()) {
    progress.begin(`Step ${index + 1} of ${options.rows.length}: ${row}`);
    const result = await measureRow(sides, row, options, progress);
    progress.clear();
    process.stdout.write(`\n${reportLines(reportOfRow(result, options.suite.properties)).join('\n')}\n`);
    if (options.external !== null) continue;
    for (const line of linesOf(result, options, startedAt)) record(line, options.suite.results);
  }
}

/** Each side is suspended except during its own rounds. */
async function measureRow(
  sides: readonly Side[],
  row: RowName,
  { rows, suite, rateFactor }: ShardsOptions,
  progress: Progress,
): Promise<RowResult> {
  const whileRunning = <T>(side: Side, work: () => Promise<T>): Promise<T> =>
    side.resume().then(work).finally(side.suspend);
  const settle = () => pause(1000 * Math.min(suite.warmSeconds, maxSettleSeconds));
  if (!isLoad(row)) await Promise.all(sides.map((side) => whileRunning(side, settle)));
  const noise = monitorMachine();
  const times = { rounds: suite.rounds, warmSeconds: isLoad(row) ? suite.warmSeconds / rows.filter(isLoad).length : 0 };
  const named = sides.map((side) => ({ name: side.column.name, side }));
  const { bySide } = await measuredRounds(named, times, progress, ({ side }) =>
    whileRunning(side, () => rounds[row](side, { seconds: suite.seconds, rateFactor })),
  );
  const { warnings, stealShare } = noise();
  const doubts = [...warnings, ...stealWarnings(stealShare)];
  return { row, cells: bySide.map((own, index) => ({ ...own, column: sides[index].column })), doubts };
}
