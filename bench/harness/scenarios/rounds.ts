/**
 * Schedules every benchmark's rounds: a warm-up until the trend ends, then measured rounds with the sides alternating,
 * until their ratios are precise.
 */
import { lowerIsBetter } from '../results/figures.ts';
import { trendOf } from '../results/ratios.ts';
import type { Figures, Measurement } from '../results/report.ts';
import { areRatiosPrecise } from '../results/verdict.ts';

/** A trend needs this many rounds, and a change by this factor over them. */
const trend = { minRounds: 5, minFactor: 1.05 };
/**
 * The significance levels of a trend. A hint of one prolongs a warm-up, but a warning needs evidence. It needs more
 * after a warm-up that settled, because that test runs on every measurement, and the machine's speed drifts too.
 */
const trendAlpha = { hint: 0.2, evidence: 0.02, afterSettling: 0.0001 };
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
  figuresOf(outcome: Outcome): Figures;
}

/** The rounds of one contender. Those that have finished remain here if a later one fails. */
export class RoundSeries<Outcome> {
  readonly warmUpRounds: Outcome[] = [];
  readonly measured: Outcome[] = [];
  private readonly contender: Contender<Outcome>;
  private warmUpSeconds = 0;
  private hasSettled = false;

  constructor(contender: Contender<Outcome>) {
    this.contender = contender;
  }

  get isWarm(): boolean {
    const { minWarmUpSeconds: min, minWarmUpRounds = 0 } = this.contender;
    if (this.warmUpSeconds < min || this.warmUpRounds.length < minWarmUpRounds) return false;
    return this.hasSettled || this.warmUpSeconds >= min + Math.min(2 * min, maxExtraSeconds);
  }

  /**
   * If the warm-up ran out of time, the measured rounds show whether the trend went on. Noise or a pause in JIT
   * compilation can also end a warm-up too early, so they must not keep improving either.
   */
  get warmUp(): Measurement['warmUp'] {
    if (this.contender.minWarmUpSeconds === 0) return undefined;
    const alpha = this.warmUpRounds.length < trend.minRounds ? trendAlpha.evidence : trendAlpha.hint;
    const { figures } = this;
    const isSteady = (this.hasSettled || isFlat(figures, alpha)) && !isImproving(figures);
    return { seconds: this.warmUpSeconds, isSteady };
  }

  /** Of the measured rounds. */
  get figures(): Figures[] {
    return this.measured.map((outcome) => this.contender.figuresOf(outcome));
  }

  async run(round: number): Promise<void> {
    const { contender, warmUpRounds } = this;
    const outcome = await contender.run(round);
    if (round >= 0) return void this.measured.push(outcome);
    warmUpRounds.push(outcome);
    this.warmUpSeconds += Math.max(0.1, contender.secondsOf(outcome));
    if (this.warmUpSeconds < contender.minWarmUpSeconds) return;
    this.hasSettled ||= hasTrendEnded(warmUpRounds.map((each) => contender.figuresOf(each)));
  }
}

/** Whether the later half of a warm-up has no trend. Noise alone does not prolong it, however large it is. */
function hasTrendEnded(rounds: readonly Figures[]): boolean {
  return isFlat(rounds.slice(-Math.max(trend.minRounds, Math.ceil(rounds.length / 2))), trendAlpha.hint);
}

function isFlat(rounds: readonly Figures[], alpha: number): boolean {
  if (rounds.length < trend.minRounds) return false;
  const { factor, chance } = trendOf(levelsOf(rounds, watchedFigure(rounds)));
  return factor < trend.minFactor || chance > alpha;
}

/** Brokers that saturate the machine keep their CPU time as they get faster, so the first figure counts too. */
function isImproving(rounds: readonly Figures[]): boolean {
  if (rounds.length < trend.minRounds) return false;
  return [watchedFigure(rounds), Object.keys(rounds[0])[0]].some((figure) => {
    const { factor, isFalling, chance } = trendOf(levelsOf(rounds, figure));
    return isFalling === lowerIsBetter(figure) && factor >= trend.minFactor && chance <= trendAlpha.afterSettling;
  });
}

/**
 * At a fixed rate, CPU time shows JIT compilation better than latency does. It counts per record, because brokers that
 * fall behind the rate use the same cores in every round.
 */
function watchedFigure(rounds: readonly Figures[]): string {
  const perRecord = 'broker CPU µs/record';
  const hasCpuAtFixedRate = rounds.every((figures) => 'broker CPU cores' in figures && perRecord in figures);
  return hasCpuAtFixedRate ? perRecord : Object.keys(rounds[0])[0];
}

/** A round without the figure gives NaN, which is never taken for flat. */
function levelsOf(rounds: readonly Figures[], figure: string): number[] {
  return rounds.map((figures) => figures[figure] ?? Number.NaN);
}

/** A side that has warmed up idles while the others continue, and then gets one more round to recover from the pause. */
export async function warmUpAll<Outcome>(sides: readonly RoundSeries<Outcome>[]): Promise<void> {
  let round = 0;
  for (; sides.some(({ isWarm }) => !isWarm); round++) {
    for (const side of alternateOrder(sides, round)) if (!side.isWarm) await side.run(-1 - round);
  }
  for (const side of sides) {
    if (side.warmUp !== undefined && side.warmUpRounds.length < round) await side.run(-1 - round);
  }
}

/**
 * Runs `rounds` rounds of each side. Two or more sides then go on, two rounds at a time so that the order stays
 * balanced, until the ratios of the first two are precise or `maxSeconds` would be exceeded. Each look at the ratios is
 * a chance to stop on a fluke, so there is only one whenever the number of rounds has doubled.
 */
export async function measureAll<Outcome>(
  sides: readonly RoundSeries<Outcome>[],
  rounds: number,
  maxSeconds = 0,
  nowMs = (): number => performance.now(),
): Promise<void> {
  const startMs = nowMs();
  let done = 0;
  const runUntil = async (count: number): Promise<void> => {
    for (; done < count; done++) for (const side of alternateOrder(sides, done)) await side.run(done);
  };
  await runUntil(rounds);
  for (let look = rounds; sides.length > 1; ) {
    const next = done + 2 - (done % 2);
    if (((nowMs() - startMs) / done) * next >= 1000 * maxSeconds) return;
    if (done >= look) {
      if (areRatiosPrecise(sides[0].figures, sides[1].figures)) return;
      look = 2 * done;
    }
    await runUntil(next);
  }
}

/** Alternates which side goes first. */
function alternateOrder<T>(all: readonly T[], round: number): readonly T[] {
  return round % 2 === 0 ? all : all.toReversed();
}

/** Such as `round 2/5`. The number of further rounds is not known in advance. */
export function roundText(round: number, rounds: number): string {
  return `round ${round + 1}${round < rounds ? `/${rounds}` : ''}`;
}
