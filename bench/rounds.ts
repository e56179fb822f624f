/** Runs a scenario, which is a function that measures one round, in the rounds of `millrace bench`. */
import { measureAll, RoundSeries, warmUpAll } from './harness/scenarios/rounds.ts';
import type { Options } from './options.ts';
import type { Progress } from './progress.ts';
import type { Figures, Rounds } from './report.ts';
import type { TargetName } from './target.ts';

/** A measured target, named as in the results. */
export interface Measurable {
  readonly name: TargetName;
}

type Times = Pick<Options, 'rounds'> & Partial<Pick<Options, 'firstRounds' | 'warmSeconds' | 'maxSeconds'>>;

/** Rounds with negative numbers are warm-up rounds, which sinks skip. */
export async function measuredRounds<T extends Measurable>(
  all: readonly T[],
  { rounds, firstRounds = 0, warmSeconds = 0, maxSeconds }: Times,
  progress: Progress,
  measure: (one: T, round: number) => Promise<Figures>,
): Promise<Rounds & { readonly bySide: readonly Rounds[] }> {
  const series = all.map(
    (one) =>
      new RoundSeries({
        minWarmUpSeconds: one.name === 'sink' ? 0 : warmSeconds,
        minWarmUpRounds: one.name === 'sink' ? 0 : firstRounds,
        async run(round: number) {
          progress.round(one.name, round, rounds);
          const startMs = performance.now();
          return { figures: await measure(one, round), seconds: (performance.now() - startMs) / 1000 };
        },
        secondsOf: ({ seconds }) => seconds,
        figuresOf: ({ figures }) => figures,
      }),
  );
  await warmUpAll(series);
  await measureAll(series, rounds, maxSeconds);
  const bySide = series.map(
    ({ measured, warmUp, warmUpRounds }, index): Rounds => ({
      rounds: measured.map(({ figures }) => ({ target: all[index].name, figures })),
      warmth: warmUp === undefined ? {} : { [all[index].name]: { ...warmUp, cold: warmUpRounds[0].figures } },
    }),
  );
  return { ...mergeRounds(bySide), bySide };
}

/** For a scenario of Millrace alone that needs no warm-up. */
export function millraceOnlyRounds(
  { rounds }: Times,
  progress: Progress,
  measure: (round: number) => Promise<Figures>,
): Promise<Rounds> {
  return measuredRounds([{ name: 'ours' }], { rounds }, progress, (_, round) => measure(round));
}

export function mergeRounds(sides: readonly Rounds[]): Rounds {
  return {
    rounds: sides.flatMap(({ rounds }) => rounds),
    warmth: Object.assign({}, ...sides.map(({ warmth }) => warmth)),
  };
}

/** The brokers that the options ask for. */
export function sidesOf(options: Options): readonly { readonly name: 'ours' | 'peer' }[] {
  return (['ours', 'peer'] as const).filter((name) => options[name]).map((name) => ({ name }));
}
