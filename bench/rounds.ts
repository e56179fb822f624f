/** Rounds of a measurement, what is measured in turn. */
import { inTurn } from '../cli/millrace/bench/scenarios/rounds.ts';
import type { Options } from './options.ts';
import type { Progress } from './progress.ts';
import type { Figures, Round, Rounds, Warmth } from './report.ts';
import type { TargetName } from './target.ts';

/** What is measured, by the name that it has in the results. */
export interface Measurable {
  readonly name: TargetName;
}

export type Times = Pick<Options, 'rounds' | 'firstRounds'> & Partial<Pick<Options, 'warmSeconds'>>;
type Measure<T> = (one: T, round: number) => Promise<Figures>;

const roundsThatAgree = 3;
const widestAgreement = 1.05;
/** A broker that is not steady after so many times the shortest warm-up is measured as it is. */
const longestWarmUp = 3;

/**
 * The figures of every round that counts; those before the first, with numbers below zero, only warm up. What is
 * `beside` needs no warmth, and has its turn at the end of each round that counts.
 */
export async function measuredRounds<T extends Measurable>(
  all: readonly T[],
  times: Times,
  progress: Progress,
  measure: Measure<T>,
  beside: readonly T[] = [],
): Promise<Rounds> {
  const warmth = await warmUp(all, times, progress, measure);
  const measured: Round[] = [];
  for (let round = 0; round < times.rounds; round++) {
    for (const one of [...inTurn(all, round), ...beside]) {
      progress.round(one.name, round, times.rounds);
      measured.push({ target: one.name, figures: await measure(one, round) });
    }
  }
  return { rounds: measured, warmth };
}

/**
 * The first rounds, and then, where `warmSeconds` is not 0, more of them until each broker has worked for so long and
 * its last rounds agree: a Java virtual machine compiles for a minute or more what has become hot. A broker that is
 * warm is idle while the other goes on. The brokers must be fresh, because their first round is kept as first contact.
 */
export async function warmUp<T extends Measurable>(
  all: readonly T[],
  { rounds, firstRounds, warmSeconds = 0 }: Times,
  progress: Progress,
  measure: Measure<T>,
  nowMs: () => number = () => performance.now(),
): Promise<Partial<Record<TargetName, Warmth>>> {
  const scenarios = all.map((one) => ({ one, seconds: 0, turns: [] as Figures[] }));
  const needsMore = ({ seconds, turns }: (typeof scenarios)[number]): boolean => {
    if (turns.length < firstRounds || seconds < warmSeconds) return true;
    return !isSteady(turns) && seconds < longestWarmUp * warmSeconds;
  };
  for (let passed = 0; scenarios.some(needsMore); passed++) {
    for (const timeline of inTurn(scenarios, passed).filter(needsMore)) {
      progress.round(timeline.one.name, -1, rounds);
      const startedMs = nowMs();
      timeline.turns.push(await measure(timeline.one, -1 - passed));
      timeline.seconds += (nowMs() - startedMs) / 1000;
    }
  }
  if (warmSeconds === 0) return {};
  return Object.fromEntries(scenarios.map(({ one, seconds, turns }) => [one.name, warmthOf(turns, seconds)]));
}

/** `turns`: the rounds that warmed a broker. */
export function warmthOf(turns: readonly Figures[], seconds: number): Warmth {
  return { seconds, isSteady: isSteady(turns), cold: turns[0] };
}

/** By the first figure. */
function isSteady(turns: readonly Figures[]): boolean {
  const last = turns.slice(-roundsThatAgree).map((figures) => Object.values(figures)[0]);
  return last.length === roundsThatAgree && Math.max(...last) <= widestAgreement * Math.min(...last);
}
