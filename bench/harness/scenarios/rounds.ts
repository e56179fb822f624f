/**
 * Schedules every benchmark's rounds: warm-up until the results are steady, then measured rounds with the sides
 * alternating.
 */
import type { Measurement } from '../results/report.ts';

const requiredSteadyRounds = 3;
/** The largest ratio between the highest and lowest of the rounds that counts as steady. */
const maxDisagreement = 1.1;
/** A side that is not steady after its minimum warm-up gets extra time: twice the minimum, capped at this limit. */
const maxExtraSeconds = 60;

/** What is measured: a cluster, or a program to compare it with. */
export interface Contender<Outcome> {
  /** With 0 there is no warm-up, apart from `minWarmUpRounds`. */
  readonly minWarmUpSeconds: number;
  readonly minWarmUpRounds?: number;
  /** Runs one round. Warm-up rounds count down from -1. */
  run(round: number): Promise<Outcome>;
  /** How long the load of a round lasted. */
  secondsOf(outcome: Outcome): number;
  /** The figure that must settle during the warm-up. */
  levelOf(outcome: Outcome): number;
}

/** The rounds of one contender. Those that have finished remain here if a later one fails. */
export class RoundSeries<Outcome> {
  readonly warmUpRounds: Outcome[] = [];
  readonly measured: Outcome[] = [];
  private readonly contender: Contender<Outcome>;
  private warmUpSeconds = 0;

  constructor(contender: Contender<Outcome>) {
    this.contender = contender;
  }

  get isWarm(): boolean {
    const { minWarmUpSeconds: min, minWarmUpRounds = 0 } = this.contender;
    if (this.warmUpSeconds < min || this.warmUpRounds.length < minWarmUpRounds) return false;
    return this.isSteady() || this.warmUpSeconds >= min + Math.min(2 * min, maxExtraSeconds);
  }

  get warmUp(): Measurement['warmUp'] {
    return this.contender.minWarmUpSeconds === 0
      ? undefined
      : { seconds: this.warmUpSeconds, isSteady: this.isSteady() };
  }

  async run(round: number): Promise<void> {
    const outcome = await this.contender.run(round);
    (round < 0 ? this.warmUpRounds : this.measured).push(outcome);
    if (round < 0) this.warmUpSeconds += Math.max(0.1, this.contender.secondsOf(outcome));
  }

  private isSteady(): boolean {
    return hasSettled(this.warmUpRounds.slice(-requiredSteadyRounds).map((each) => this.contender.levelOf(each)));
  }
}

export function hasSettled(levels: readonly number[]): boolean {
  const last = levels.slice(-requiredSteadyRounds);
  return last.length === requiredSteadyRounds && Math.max(...last) <= maxDisagreement * Math.min(...last);
}

/** A side that has warmed up idles while the others continue. */
export async function warmUpAll<Outcome>(sides: readonly RoundSeries<Outcome>[]): Promise<void> {
  for (let round = 0; sides.some(({ isWarm }) => !isWarm); round++) {
    for (const side of alternateOrder(sides, round)) if (!side.isWarm) await side.run(-1 - round);
  }
}

export async function measureAll<Outcome>(sides: readonly RoundSeries<Outcome>[], rounds: number): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    for (const side of alternateOrder(sides, round)) await side.run(round);
  }
}

/** Alternates which side goes first. */
export function alternateOrder<T>(all: readonly T[], round: number): readonly T[] {
  return round % 2 === 0 ? all : all.toReversed();
}
