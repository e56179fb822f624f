/** The order of a run: rest, the warm-up of all loads, and then the rounds of each row with the sides in turn. */

import { inTurn } from '../../cli/millrace/bench/scenarios/rounds.ts';
import { monitorMachine } from '../doubts.ts';
import { pause } from '../load/waiting.ts';
import type { Progress } from '../progress.ts';
import type { Figures, Warmth } from '../report.ts';
import { warmthOf } from '../rounds.ts';
import type { ShardsOptions } from './options.ts';
import type { RowResult } from './results.ts';
import { isLoad, type RowName, rounds } from './rows.ts';
import type { Side } from './side.ts';

/** A broker compiles code and collects garbage for some seconds after a start or a load. */
const maxSettleSeconds = 10;
/** Limits the size of a topic during the warm-up. */
const maxWarmRoundSeconds = 15;
/** An estimate of what a round takes besides its load. */
const overheadSeconds = 1;

/** The sides must be suspended, and are so again whenever a result is yielded. */
export async function* measureRows(
  sides: readonly Side[],
  options: ShardsOptions,
  progress: Progress,
): AsyncGenerator<RowResult> {
  const { rows, suite } = options;
  const loads = suite.warmSeconds > 0 ? rows.filter(isLoad) : [];
  const warmSeconds = suite.warmSeconds / loads.length;
  const rowSeconds = sides.length * suite.rounds * (suite.seconds + overheadSeconds);
  const steps = [
    ...rows.filter((row) => row === 'rest').map((row) => ({ row, isWarmUp: false })),
    ...loads.map((row) => ({ row, isWarmUp: true })),
    ...rows.filter((row) => row !== 'rest').map((row) => ({ row, isWarmUp: false })),
  ].map((step) =>
    step.isWarmUp
      ? { ...step, name: `warm-up of ${step.row}`, seconds: sides.length * warmSeconds }
      : { ...step, name: step.row, seconds: rowSeconds },
  );
  progress.plan(steps);
  const warmths = new Map<string, Warmth>();
  for (const { name, row, isWarmUp } of steps) {
    progress.begin(name);
    const keyOf = (side: Side): string => `${row} ${side.column.label}`;
    if (isWarmUp) {
      for (const side of sides) {
        progress.round(side.column.label, -1, suite.rounds);
        await whileRunning([side], async () => {
          warmths.set(keyOf(side), await warm(side, row, warmSeconds, options.rateFactor));
        });
      }
      continue;
    }
    if (!isLoad(row)) await whileRunning(sides, () => pause(Math.min(suite.warmSeconds, maxSettleSeconds) * 1000));
    const machineDoubts = monitorMachine();
    const measured = await measureRow(sides, row, options, progress);
    const cells = sides.map((side) => ({
      column: side.column,
      rounds: measured.get(side)!,
      warmth: warmths.get(keyOf(side)),
    }));
    yield { row, cells, doubts: machineDoubts() };
  }
}

async function warm(side: Side, row: RowName, warmSeconds: number, rateFactor: number): Promise<Warmth> {
  const startMs = performance.now();
  const elapsed = (): number => (performance.now() - startMs) / 1000;
  const turns: Figures[] = [];
  do {
    const seconds = Math.min(maxWarmRoundSeconds, Math.max(0.1, warmSeconds - elapsed()));
    turns.push(await rounds[row](side, { seconds, rateFactor }));
  } while (elapsed() < warmSeconds);
  return warmthOf(turns, elapsed());
}

async function measureRow(sides: readonly Side[], row: RowName, options: ShardsOptions, progress: Progress) {
  const { suite, rateFactor } = options;
  const measured = new Map(sides.map((side): [Side, Figures[]] => [side, []]));
  for (let round = 0; round < suite.rounds; round++) {
    for (const side of inTurn(sides, round)) {
      progress.round(side.column.label, round, suite.rounds);
      await whileRunning([side], async () => {
        measured.get(side)!.push(await rounds[row](side, { seconds: suite.seconds, rateFactor }));
      });
    }
  }
  return measured;
}

/** Resumes the sides, does the work on all of them at once, and suspends them again. */
async function whileRunning(sides: readonly Side[], work: (side: Side) => Promise<void>): Promise<void> {
  await Promise.all(
    sides.map(async (side) => {
      await side.resume();
      try {
        await work(side);
      } catch (cause) {
        throw new Error(`${side.column.label}: ${cause instanceof Error ? cause.message : cause}`, { cause });
      }
      side.suspend();
    }),
  );
}
