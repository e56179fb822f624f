import { BinaryReader, WireType } from '@bufbuild/protobuf/wire';
import { clientMetricLimits, type PushedPoint } from '#engine/metrics/client-metrics.ts';
import type { Label } from '#engine/metrics/exposition.ts';
import { longestPushedText } from '#engine/protocol/client-push.ts';
import { field, temporality } from './fields.ts';

class Unreadable extends Error {}

const decoder = new TextDecoder();

/**
 * Reads the gauges and sums in a client's MetricsData, which are the only kinds that clients send. It stops one point
 * past the limit. Returns null if the message is malformed.
 */
export function readPoints(bytes: Uint8Array): PushedPoint[] | null {
  try {
    return [...pointsIn(bytes).take(clientMetricLimits.points + 1)];
  } catch (error) {
    if (error instanceof Unreadable) return null;
    throw error;
  }
}

function* pointsIn(data: Uint8Array): Generator<PushedPoint> {
  for (const ofResource of partsOf(data, field.data.resourceMetrics)) {
    const [resource] = partsOf(ofResource, field.resourceMetrics.resource);
    const common = resource === undefined ? [] : attributesOf(resource, field.resource.attributes);
    for (const ofScope of partsOf(ofResource, field.resourceMetrics.scopeMetrics)) {
      for (const metric of partsOf(ofScope, field.scopeMetrics.metrics)) yield* pointsOfMetric(metric, common);
    }
  }
}

function* pointsOfMetric(metric: Uint8Array, common: readonly Label[]): Generator<PushedPoint> {
  const name = textOf(metric, field.metric.name) ?? '';
  const [points] = [...partsOf(metric, field.metric.sum), ...partsOf(metric, field.metric.gauge)];
  if (name === '' || points === undefined) return;
  const isDelta = integerOf(points, field.points.temporality) === temporality.delta;
  const isCounter = integerOf(points, field.points.isMonotonic) === 1;
  for (const point of partsOf(points, field.points.dataPoints)) {
    const [asDouble] = valuesOf(point, field.numberPoint.asDouble, WireType.Bit64, (reader) => reader.double());
    const [asInt] = valuesOf(point, field.numberPoint.asInt, WireType.Bit64, (reader) => Number(reader.sfixed64()));
    const value = asDouble ?? asInt;
    // A single NaN would corrupt a sum permanently.
    if (value === undefined || (isDelta && !Number.isFinite(value))) continue;
    const attributes = [...attributesOf(point, field.numberPoint.attributes), ...common];
    yield { name, attributes, value, isCounter, isDelta };
  }
}

function attributesOf(message: Uint8Array, number: number): Label[] {
  const labelOf = (pair: Uint8Array): Label => {
    const [value = new Uint8Array(0)] = partsOf(pair, field.keyValue.value);
    const flag = integerOf(value, field.anyValue.bool);
    const other = flag === undefined ? (integerOf(value, field.anyValue.int) ?? '') : flag !== 0;
    return [textOf(pair, field.keyValue.key) ?? '', textOf(value, field.anyValue.string) ?? String(other)];
  };
  return [...partsOf(message, number).take(clientMetricLimits.attributes).map(labelOf)];
}

function textOf(message: Uint8Array, number: number): string | undefined {
  const [bytes] = partsOf(message, number);
  return bytes && decoder.decode(bytes.subarray(0, longestPushedText));
}

function integerOf(message: Uint8Array, number: number): number | undefined {
  const [value] = valuesOf(message, number, WireType.Varint, (reader) => Number(reader.int64()));
  return value;
}

function partsOf(message: Uint8Array, number: number): Generator<Uint8Array> {
  return valuesOf(message, number, WireType.LengthDelimited, (reader) => reader.bytes());
}

/** The values of one field of a message. Throws Unreadable. */
function* valuesOf<T>(
  message: Uint8Array,
  number: number,
  type: WireType,
  read: (reader: BinaryReader) => T,
): Generator<T> {
  const reader = new BinaryReader(message);
  while (reader.pos < reader.len) {
    let value: T | undefined;
    try {
      const [found, foundType] = reader.tag();
      if (found === number && foundType === type) value = read(reader);
      else reader.skip(foundType, found);
    } catch (cause) {
      // The reader throws plain errors of several classes.
      throw new Unreadable('not a Protobuf message', { cause });
    }
    if (value !== undefined) yield value;
  }
}
