/** Reads result files, and checks their shape. */

import { readFileSync, statSync } from 'node:fs';
import * as v from 'valibot';
import * as json from '#engine/base/json-shapes.ts';
import { CommandError } from '#features/common/command-error.ts';
import type {
  BenchReport,
  MeasuredCluster,
  Measurement,
  Round,
  Timeline,
  TimelinePhase,
  TimelineSample,
  Verification,
} from './report.ts';
import { diskWaits } from './report.ts';
import { parseLines, reportOfLines } from './suite-lines.ts';

const maxFileBytes = 256 * 1024 * 1024;

const count = json.whole(0);
const figures = json.mapOf(json.finite);
const diskWait = v.optional(json.oneOf(...diskWaits));
const texts = v.array(v.string());
const buckets = v.array(v.pipe(v.array(count), v.length(2, 'must be a pair')));
const round = json.fields<Round>({ startedAtMs: json.finite, endedAtMs: json.finite, figures });

const measurement = json.fields<Measurement>({
  name: v.string(),
  cluster: v.string(),
  workload: v.string(),
  rounds: v.pipe(v.array(round), v.nonEmpty('must not be empty')),
  warnings: texts,
  warmUp: v.optional(json.fields({ seconds: json.finite, isSteady: v.boolean() })),
  latency: v.optional(json.fields({ endToEnd: buckets, produce: buckets })),
  pooled: v.optional(figures),
  verified: v.optional(
    json.fields<Verification>({ records: count, lost: count, duplicates: count, reordered: v.optional(count) }),
  ),
  partitionCount: v.optional(json.whole(1)),
  shardCount: v.optional(json.whole(1)),
  isTrial: v.optional(v.boolean()),
  isSearched: v.optional(v.boolean()),
  isPaired: v.optional(v.boolean()),
  stealShare: v.optional(json.finite),
  diskWait,
  published: v.optional(v.string()),
});

const samples = v.array(json.fields<TimelineSample>({ seconds: json.finite, figures }));
const phases = v.optional(v.array(json.fields<TimelinePhase>({ seconds: json.finite, name: v.string() })));

const reportShape = v.pipe(
  json.fields<BenchReport>({
    format: json.whole(1, 1) as json.Shape<1>,
    version: v.string(),
    commit: v.optional(v.string()),
    startedAt: v.string(),
    generators: texts,
    clusters: v.array(
      json.fields<MeasuredCluster>({
        name: v.string(),
        clusterId: v.string(),
        brokers: count,
        setup: v.optional(v.string()),
        diskWait,
      }),
    ),
    measurements: v.array(measurement),
    timelines: v.array(json.fields<Timeline>({ name: v.string(), samples, phases })),
    warnings: texts,
    failures: texts,
  }),
  v.check(
    (report) => unlistedCluster(report) === undefined,
    ({ input }) => `does not list the cluster ${unlistedCluster(input)}`,
  ),
);

function unlistedCluster({ clusters, measurements }: BenchReport): string | undefined {
  return measurements.find(({ cluster }) => !clusters.some(({ name }) => name === cluster))?.cluster;
}

/** Throws CommandError. */
export function readReport(path: string): BenchReport {
  return parseReport(readText(path, maxFileBytes), path);
}

/** Throws CommandError. */
export function parseReport(text: string, name: string): BenchReport {
  try {
    return name.endsWith('.jsonl') ? reportOfLines(parseLines(text)) : json.readShape(reportShape, JSON.parse(text));
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof json.ShapeError)) throw error;
    const fault = error instanceof json.ShapeError ? `${error.path || 'it'} ${error.message}` : error.message;
    throw new CommandError(`${name} is not a result file of \`millrace bench\`: ${fault}`);
  }
}

/** Drops a byte order mark. Throws CommandError. */
export function readText(path: string, maxBytes: number): string {
  return new TextDecoder().decode(readBytes(path, maxBytes));
}

/** Throws CommandError. */
export function readBytes(path: string, maxBytes: number): Uint8Array {
  try {
    const stats = statSync(path);
    if (!stats.isFile()) throw new Error('it is not a regular file');
    if (stats.size > maxBytes) throw new Error(`it is larger than ${maxBytes} bytes`);
    return readFileSync(path);
  } catch (error) {
    throw new CommandError(`Cannot read ${path}: ${(error as Error).message}`);
  }
}
