/** Builds a row's JSON lines: one per Millrace column, with Apache Kafka's rounds as the peer. */

import { describeCommit } from '#test/support/nodes/commit.ts';
import { diskWaitOf } from '../harness/results/disk-waits.ts';
import type { BenchReport, DiskWait } from '../harness/results/report.ts';
import { warmUpWarnings } from '../harness/results/report.ts';
import { reportHeader } from '../harness/session.ts';
import { lineOf, type Rounds } from '../report.ts';
import { mergeRounds } from '../rounds.ts';
import type { Column } from './columns.ts';
import type { ShardsOptions } from './options.ts';

export interface RowResult {
  readonly row: string;
  readonly cells: readonly (Rounds & { readonly column: Column })[];
  /** Signs that the machine was busy during the row. */
  readonly doubts: readonly string[];
}

/** `startedAt` is the same in all lines of a run. */
export function linesOf({ row, cells, doubts }: RowResult, options: ShardsOptions, startedAt: string): object[] {
  const { rateFactor } = options;
  const { rounds, seconds, warmSeconds, ballastGb, largePages, properties } = options.suite;
  const peers = cells.filter(({ column }) => column.name === 'peer');
  const settings = [
    ...(rateFactor === 1 ? [] : [`rate-factor=${rateFactor}`]),
    ...Object.entries(properties).map(([key, value]) => `${key}=${value}`),
  ];
  return (cells.length === peers.length ? peers : cells.filter((cell) => !peers.includes(cell))).map((cell) => {
    const { label, checkout } = cell.column;
    const run = {
      workload: [`fixed-load ${row}`, label, ...settings].join(' '),
      ...mergeRounds([...new Set([cell, ...peers])]),
      details: checkout === undefined ? {} : describeCommit(checkout),
    };
    return {
      ...lineOf(run, options.suite, startedAt),
      diskWaits: Object.fromEntries(
        [cell, ...peers].map(({ column }) => [column.name, diskWaitIn(column, properties)]),
      ),
      // Only the options that apply to this command, none of which is a path.
      flags: { rounds, seconds, warmSeconds, rateFactor, ballastGb, largePages, properties },
      doubts,
    };
  });
}

/** Each column is a cluster of the report. */
export function reportOfRow({ row, cells, doubts }: RowResult, properties: Column['properties'] = {}): BenchReport {
  const measurements = cells.map(({ column, rounds, warmth }) => ({
    name: row,
    cluster: column.label,
    workload: '',
    rounds: rounds.map(({ figures }) => ({ startedAtMs: 0, endedAtMs: 0, figures })),
    warnings: warmUpWarnings(warmth?.[column.name]),
    isPaired: cells.length > 1,
  }));
  const clusters = cells.map(({ column }) => ({
    name: column.label,
    clusterId: '',
    brokers: 1,
    diskWait: diskWaitIn(column, properties),
  }));
  return { ...reportHeader(), clusters, measurements, timelines: [], warnings: doubts, failures: [] };
}

/** The default of another checkout is unknown. */
function diskWaitIn({ name, checkout, properties }: Column, common: Column['properties']): DiskWait | undefined {
  return checkout === undefined ? diskWaitOf(name === 'ours', { ...common, ...properties }) : undefined;
}
