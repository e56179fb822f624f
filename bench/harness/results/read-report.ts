/** Reads result files, and checks their shape. */
import { readFileSync, statSync } from 'node:fs';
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
import { parseLines, reportOfLines } from './suite-lines.ts';

const maxFileBytes = 256 * 1024 * 1024;

const count = json.whole(0);
const figures = json.mapOf(json.number);
const texts = json.listOf(json.text);
const buckets = json.listOf(json.ruled(json.listOf(count), (pair) => (pair.length === 2 ? null : 'must be a pair')));
const round = json.fields<Round>({ startedAtMs: json.number, endedAtMs: json.number, figures });

const measurement = json.fields<Measurement>({
  name: json.text,
  cluster: json.text,
  workload: json.text,
  rounds: json.ruled(json.listOf(round), (rounds) => (rounds.length > 0 ? null : 'must not be empty')),
  warnings: texts,
  warmUp: json.optional(json.fields({ seconds: json.number, isSteady: json.flag })),
  latency: json.optional(json.fields({ endToEnd: buckets, produce: buckets })),
  pooled: json.optional(figures),
  verified: json.optional(
    json.fields<Verification>({ records: count, lost: count, duplicates: count, reordered: json.optional(count) }),
  ),
  partitionCount: json.optional(json.whole(1)),
  shardCount: json.optional(json.whole(1)),
  isTrial: json.optional(json.flag),
  isSearched: json.optional(json.flag),
  isPaired: json.optional(json.flag),
  stealShare: json.optional(json.number),
  published: json.optional(json.text),
});

const samples = json.listOf(json.fields<TimelineSample>({ seconds: json.number, figures }));
const phases = json.optional(json.listOf(json.fields<TimelinePhase>({ seconds: json.number, name: json.text })));

const reportShape = json.ruled(
  json.fields<BenchReport>({
    format: json.whole(1, 1) as json.Shape<1>,
    version: json.text,
    commit: json.optional(json.text),
    startedAt: json.text,
    generators: texts,
    clusters: json.listOf(
      json.fields<MeasuredCluster>({
        name: json.text,
        clusterId: json.text,
        brokers: count,
        setup: json.optional(json.text),
      }),
    ),
    measurements: json.listOf(measurement),
    timelines: json.listOf(json.fields<Timeline>({ name: json.text, samples, phases })),
    warnings: texts,
    failures: texts,
  }),
  ({ clusters, measurements }) => {
    const stray = measurements.find(({ cluster }) => !clusters.some(({ name }) => name === cluster));
    return stray === undefined ? null : `does not list the cluster ${stray.cluster}`;
  },
);

/** Throws CommandError. */
export function readReport(path: string): BenchReport {
  return parseReport(readText(path, maxFileBytes), path);
}

/** Throws CommandError. */
export function parseReport(text: string, name: string): BenchReport {
  try {
    return name.endsWith('.jsonl') ? reportOfLines(parseLines(text)) : reportShape(JSON.parse(text));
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
