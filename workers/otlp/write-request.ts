import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { Label, MetricFamily, Sample } from '#engine/metrics/exposition.ts';
import { field, temporality } from './fields.ts';

export interface OtlpOrigin {
  /** The attributes of the resource. */
  readonly resource: readonly Label[];
  readonly version: string;
  /** Epoch milliseconds. Counters accumulate from `startedAtMs`. */
  readonly startedAtMs: number;
  readonly nowMs: number;
}

/** An ExportMetricsServiceRequest. Metrics keep the names that they have for Prometheus, and all are cumulative. */
export function writeRequest(families: readonly MetricFamily[], origin: OtlpOrigin): Uint8Array {
  const out = new OtlpWriter(origin);
  out.part(field.data.resourceMetrics, () => {
    out.part(field.resourceMetrics.resource, () => out.attributes(field.resource.attributes, origin.resource));
    out.part(field.resourceMetrics.scopeMetrics, () => {
      out.part(field.scopeMetrics.scope, () => {
        out.text(field.scope.name, 'millrace');
        out.text(field.scope.version, origin.version);
      });
      for (const family of families) out.part(field.scopeMetrics.metrics, () => writeMetric(out, family));
    });
  });
  return out.finish();
}

const kinds = { gauge: 'gauge', info: 'gauge', counter: 'sum', histogram: 'histogram', summary: 'summary' } as const;

function writeMetric(out: OtlpWriter, { name, type, help, samples }: MetricFamily): void {
  out.text(field.metric.name, type === 'info' ? `${name}_info` : name);
  out.text(field.metric.description, help);
  out.part(field.metric[kinds[type]], () => {
    if (type === 'histogram') for (const parts of pointsOf(samples)) out.point(() => writeHistogram(out, parts));
    else if (type === 'summary') for (const parts of pointsOf(samples)) out.point(() => writeSummary(out, parts));
    else for (const sample of samples) out.point(() => writeNumber(out, sample));
    if (type === 'counter' || type === 'histogram') {
      out.tag(field.points.temporality, WireType.Varint).int32(temporality.cumulative);
    }
    if (type === 'counter') out.tag(field.points.isMonotonic, WireType.Varint).bool(true);
  });
}

function writeNumber(out: OtlpWriter, { labels, value }: Sample): void {
  out.attributes(field.numberPoint.attributes, labels);
  out.number(field.numberPoint.asDouble, value);
}

interface PointParts {
  readonly labels: readonly Label[];
  readonly count: number;
  readonly sum: number;
  /** Bounds or quantiles, each with its value. */
  readonly steps: readonly (readonly [number, number])[];
}

function* pointsOf(samples: readonly Sample[]): Generator<PointParts> {
  let steps: [number, number][] = [];
  let sum = 0;
  for (const { suffix, labels, value } of samples) {
    if (suffix === '_sum') sum = value;
    else if (suffix !== '_count') steps.push([Number(labels.at(-1)![1].replace('Inf', 'Infinity')), value]);
    else {
      yield { labels, count: value, sum, steps };
      steps = [];
    }
  }
}

/** Prometheus buckets are cumulative, whereas OpenTelemetry buckets are not. */
function writeHistogram(out: OtlpWriter, { labels, count, sum, steps }: PointParts): void {
  const numbers = field.histogramPoint;
  out.attributes(numbers.attributes, labels);
  out.tag(numbers.count, WireType.Bit64).fixed64(count);
  out.number(numbers.sum, sum);
  out.part(numbers.bucketCounts, () => {
    for (const [at, [, below]] of steps.entries()) out.fixed64(below - (steps[at - 1]?.[1] ?? 0));
  });
  out.part(numbers.explicitBounds, () => {
    for (const [bound] of steps.slice(0, -1)) out.double(bound);
  });
}

function writeSummary(out: OtlpWriter, { labels, count, sum, steps }: PointParts): void {
  const numbers = field.summaryPoint;
  out.attributes(numbers.attributes, labels);
  out.tag(numbers.count, WireType.Bit64).fixed64(count);
  out.number(numbers.sum, sum);
  for (const [quantile, value] of steps.filter((step) => !Number.isNaN(step[1]))) {
    out.part(numbers.quantileValues, () => {
      out.number(field.quantileValue.quantile, quantile);
      out.number(field.quantileValue.value, value);
    });
  }
}

const nanoseconds = (ms: number): bigint => BigInt(Math.round(ms)) * 1_000_000n;

class OtlpWriter extends BinaryWriter {
  private readonly startNs: bigint;
  private readonly nowNs: bigint;

  constructor({ startedAtMs, nowMs }: OtlpOrigin) {
    super();
    this.startNs = nanoseconds(startedAtMs);
    this.nowNs = nanoseconds(nowMs);
  }

  part(number: number, write: () => void): void {
    this.tag(number, WireType.LengthDelimited).fork();
    write();
    this.join();
  }

  point(write: () => void): void {
    this.part(field.points.dataPoints, () => {
      this.tag(field.point.startTime, WireType.Bit64).fixed64(this.startNs);
      this.tag(field.point.time, WireType.Bit64).fixed64(this.nowNs);
      write();
    });
  }

  text(number: number, text: string): void {
    this.tag(number, WireType.LengthDelimited).string(text);
  }

  number(number: number, value: number): void {
    this.tag(number, WireType.Bit64).double(value);
  }

  attributes(number: number, labels: readonly Label[]): void {
    for (const [key, value] of labels) {
      this.part(number, () => {
        this.text(field.keyValue.key, key);
        this.part(field.keyValue.value, () => this.text(field.anyValue.string, value));
      });
    }
  }
}
