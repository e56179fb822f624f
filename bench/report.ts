/** The result of a scenario, and its line in the results log. */

import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import manifest from '#package.json' with { type: 'json' };
import { describeCommit } from '#test/support/nodes/commit.ts';
import { describeMachine, fileSystemOf } from './harness/cluster/process-stats.ts';
import { diskWaitOf } from './harness/results/disk-waits.ts';
import { type Spread, spread } from './harness/results/figures.ts';
import type { DiskWait } from './harness/results/report.ts';
import type { SideRound, SuiteLine } from './harness/results/suite-lines.ts';
import type { Options } from './options.ts';
import { logRoot } from './peer/node-properties.ts';
import type { TargetName } from './target.ts';

/** A round's measurements, keyed by a name that includes the unit. */
export type Figures = Readonly<Record<string, number>>;

/** Describes a broker's warm-up before the measured rounds. */
export interface WarmUpResult {
  readonly seconds: number;
  /** Whether the trend of the rounds had ended. */
  readonly isSteady: boolean;
  /** The first round after the broker started. */
  readonly cold: Figures;
}

export interface Rounds {
  readonly rounds: readonly SideRound[];
  /** Has no entries if the brokers were not warmed up. */
  readonly warmth?: Readonly<Partial<Record<TargetName, WarmUpResult>>>;
  /** Percentiles over the records of all rounds together. */
  readonly pooled?: Readonly<Partial<Record<TargetName, Figures>>>;
  /** If both sinks were measured, the same rounds paired with the storing sink. They form a separate result. */
  readonly withStoringSink?: readonly SideRound[];
}

export interface Measured extends Rounds {
  /** Additional data to record, such as connections and broker counters. */
  readonly details: object;
  /** Set if the peer is not Apache Kafka. */
  readonly peerName?: string;
  /** Set if the peer is not a broker of Apache Kafka. */
  readonly peerDiskWait?: DiskWait;
  /** The configs of the measured topics. */
  readonly topicConfigs?: Readonly<Record<string, string>> | undefined;
}

export interface RunResult extends Measured {
  /** The name of the result: a workload, followed by any non-default options. */
  readonly workload: string;
}

type Summary = Partial<Record<TargetName, Record<string, Spread>>>;

function summarize(run: RunResult): Summary {
  const summary: Summary = {};
  for (const [target, rounds] of Map.groupBy(run.rounds, (round) => round.target)) {
    const names = Object.keys(rounds[0].figures);
    summary[target] = Object.fromEntries(
      names.map((name) => [name, spread(rounds.map((round) => round.figures[name]))]),
    );
  }
  return summary;
}

/** Builds the run's machine-readable line. `suite` is the suite's start time, which all of its lines share. */
export function lineOf(run: RunResult, options: Options, suite: string): SuiteLine {
  const summary = summarize(run);
  const ratios: Record<string, object> = {};
  for (const other of ['peer', 'sink'] as const) {
    const common = Object.keys(summary.ours ?? {}).filter((name) => summary[other]?.[name] !== undefined);
    if (common.length === 0) continue;
    ratios[`to ${other}`] = Object.fromEntries(
      common.map((name) => [name, ratio(summary.ours![name], summary[other]![name])]),
    );
  }
  // Local paths say nothing about the measurement, and results are committed.
  const { results: _results, logRoot: _logRoot, ...flags } = options;
  const line = {
    at: new Date().toISOString(),
    suite,
    workload: run.workload,
    ...describeCommit(),
    machine: describeMachine(),
    version: manifest.version,
    setup: `logs on ${fileSystemOf(logRoot(options.logRoot))}`,
    peerName: run.peerName,
    diskWaits: {
      ours: diskWaitOf(true, options.properties, run.topicConfigs),
      peer: run.peerDiskWait ?? diskWaitOf(false, options.properties, run.topicConfigs),
      sink: 'never' as const,
    },
    flags,
    ...run.details,
    summary,
    ratios,
    warmth: run.warmth ?? {},
    pooled: run.pooled,
    rounds: run.rounds,
  };
  return line;
}

export function record(line: object, results: string): void {
  mkdirSync(dirname(results), { recursive: true });
  appendFileSync(results, `${JSON.stringify(line)}\n`);
}

/** The ratio of the medians, and the ratios of opposite quartiles. */
function ratio(ours: Spread, other: Spread): Omit<Spread, 'rounds'> {
  return { median: ours.median / other.median, low: ours.low / other.high, high: ours.high / other.low };
}
