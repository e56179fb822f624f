/** Parses the result log of a checkout's benchmarks, which has one line per workload, and converts it to a report. */

import * as v from 'valibot';
import * as json from '#engine/base/json-shapes.ts';
import { stealWarnings } from '../cluster/host-noise.ts';
import { machineText } from '../cluster/process-stats.ts';
import type { BenchReport, DiskWait, Figures, Measurement } from './report.ts';
import { costlyGeneratorWarning, diskWaits, warmUpWarnings } from './report.ts';

const sides = ['ours', 'peer', 'sink'] as const;
export type SideName = (typeof sides)[number];

export interface SideRound {
  readonly target: SideName;
  readonly figures: Figures;
}

export interface SuiteLine {
  readonly at: string;
  /** When the command started. All its lines have the same time. */
  readonly suite?: string | undefined;
  readonly workload: string;
  readonly version?: string | undefined;
  readonly commit: string;
  readonly dirty?: boolean | undefined;
  readonly machine: Parameters<typeof machineText>[0];
  readonly setup?: string | undefined;
  /** The default is Apache Kafka. */
  readonly peerName?: string | undefined;
  readonly diskWaits?: Readonly<Partial<Record<SideName, DiskWait>>> | undefined;
  readonly rounds: readonly SideRound[];
  /** Rounds that earlier releases left out of their medians. */
  readonly stalled?: readonly SideRound[] | undefined;
  readonly warmth?: Readonly<Partial<Record<SideName, Measurement['warmUp']>>> | undefined;
  readonly pooled?: Readonly<Partial<Record<SideName, Figures>>> | undefined;
  readonly doubts?: readonly string[] | undefined;
  readonly stealShare?: number | undefined;
}

/** JSON serializes NaN as null. */
const figures: json.Shape<Figures> = v.pipe(
  json.mapOf(v.nullable(json.finite)),
  v.transform((all) =>
    Object.fromEntries(Object.entries(all).flatMap(([name, each]) => (each === null ? [] : [[name, each]]))),
  ),
);
const rounds = v.array(json.fields<SideRound>({ target: json.oneOf(...sides), figures }));
const maybeText = v.optional(v.string());

const lineShape = json.fields<SuiteLine>({
  at: v.string(),
  suite: maybeText,
  workload: v.pipe(v.string(), v.transform(currentWorkloadName)),
  version: maybeText,
  commit: v.string(),
  dirty: v.optional(v.boolean()),
  machine: json.fields({
    cpu: v.string(),
    cores: json.finite,
    memoryMb: json.finite,
    system: v.string(),
    node: v.string(),
  }),
  setup: maybeText,
  peerName: maybeText,
  diskWaits: v.optional(json.mapOf(json.oneOf(...diskWaits))),
  rounds,
  stalled: v.optional(rounds),
  warmth: v.optional(json.mapOf(json.fields({ seconds: json.finite, isSteady: v.boolean() }))),
  pooled: v.optional(json.mapOf(figures)),
  doubts: v.optional(v.array(v.string())),
  stealShare: v.optional(json.finite),
});

/** Stored results may have the former name of a workload. */
function currentWorkloadName(name: string): string {
  return name === 'log-ins' ? 'authentication' : name;
}

/** Skips the lines of crash tests and fuzzers, which have no measurements. Throws SyntaxError or ShapeError. */
export function parseLines(text: string): SuiteLine[] {
  const values = text.split('\n').flatMap((line) => (line.trim() === '' ? [] : [JSON.parse(line)]));
  return values
    .filter((value) => sides.some((side) => value?.summary?.[side] !== undefined))
    .map((value) => json.readShape(lineShape, value));
}

export function roundValues({ rounds }: SuiteLine, side: SideName, figure: string): number[] {
  return rounds.flatMap(({ target, figures }) => (target === side ? (figures[figure] ?? []) : []));
}

export function newestLines(lines: readonly SuiteLine[]): Map<string, SuiteLine> {
  return new Map(lines.toSorted((a, b) => a.at.localeCompare(b.at)).map((line) => [line.workload, line]));
}

/** Builds a report from the newest line of each workload. Throws ShapeError if there are no lines. */
export function reportOfLines(all: readonly SuiteLine[]): BenchReport {
  const lines = [...newestLines(all).values()];
  if (lines.length === 0) throw new json.ShapeError('has no results');
  const distinct = (of: (line: SuiteLine) => string): string[] => [...new Set(lines.map(of))];
  const measurements = sides.flatMap((side) => lines.flatMap((line) => measurementOf(line, side) ?? []));
  const setup = distinct((line) => line.setup ?? 'an unrecorded setup').join(' or ');
  return {
    format: 1,
    version: distinct(({ version = 'of an unrecorded version' }) => version).join(', '),
    commit: distinct(({ commit, dirty }) => `${commit}${dirty ? '-dirty' : ''}`).join(', '),
    startedAt: lines[0].suite ?? lines[0].at,
    generators: distinct(({ machine }) => machineText(machine)),
    clusters: [...new Set(measurements.map(({ cluster }) => cluster))].map((name) => ({
      name,
      clusterId: '',
      brokers: 0,
      setup,
    })),
    measurements,
    timelines: [],
    warnings: [],
    failures: [],
  };
}

function measurementOf(line: SuiteLine, side: SideName): Measurement | null {
  const own = [...line.rounds, ...(line.stalled ?? [])].filter(({ target }) => target === side);
  if (own.length === 0) return null;
  const warmUp = line.warmth?.[side];
  const isCold = side === 'peer' && warmUp === undefined && !/start|memory|failover|killed/.test(line.workload);
  const isPaired = !line.stalled?.length && line.rounds.some(({ target }) => target !== side);
  const costlyRounds = own.filter(({ figures }) => figures['client CPU s/GB'] > figures['broker CPU s/GB']).length;
  return {
    name: line.workload,
    cluster: { ours: 'Millrace', peer: line.peerName ?? 'Apache Kafka', sink: 'sink' }[side],
    workload: '',
    rounds: own.map((round) => ({ startedAtMs: 0, endedAtMs: 0, figures: round.figures })),
    warnings: [
      ...(line.doubts ?? []),
      ...stealWarnings(line.stealShare),
      ...warmUpWarnings(warmUp),
      ...(side !== 'sink' && costlyRounds > own.length / 2 ? [costlyGeneratorWarning] : []),
      ...(isCold ? ['there was no warm-up, which flatters Millrace.'] : []),
    ],
    warmUp,
    pooled: line.pooled?.[side],
    isPaired,
    diskWait: line.diskWaits?.[side],
    stealShare: line.stealShare,
  };
}
