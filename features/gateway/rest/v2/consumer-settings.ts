import { randomUUID } from 'node:crypto';
import type { OffsetSpec } from '#client/list-offsets.ts';
import { durationSeconds } from '#engine/base/java-duration.ts';
import { HttpError } from '../../../common/http-error.ts';
import { text } from '../../http/jackson-shapes.ts';
import { object, optional, scalar, type ValueOf } from '../../http/shapes.ts';
import { embeddedFormats } from '../embedded.ts';
import type { ConsumerSettings } from './consumers.ts';

const defaultWaitMs = 1000;
export const maxWaitMs = 60_000;
const maxInt = 2 ** 31 - 1;

/** A request to create a consumer. `id`, `responseMinBytes` and `requestWaitMs` are legacy names. */
export const newConsumer = object({
  id: optional(text),
  name: optional(text),
  format: optional(text),
  'auto.offset.reset': optional(text),
  'auto.commit.enable': optional(scalar),
  'fetch.min.bytes': optional(scalar),
  responseMinBytes: optional(scalar),
  'consumer.request.timeout.ms': optional(scalar),
  requestWaitMs: optional(scalar),
});

/** Throws HttpError. */
export function consumerSettings(group: string, fields: Partial<ValueOf<typeof newConsumer>>): ConsumerSettings {
  const { id, name, format: formatName = 'binary' } = fields;
  const format = embeddedFormats.find((each) => each === formatName.toLowerCase());
  if (format === undefined) throw new HttpError(422, `Invalid format type: ${formatName}`);
  const from = resetPolicyOf(fields['auto.offset.reset'] ?? 'latest');
  const commits = (fields['auto.commit.enable'] ?? 'true').trim().toLowerCase();
  if (commits !== 'true' && commits !== 'false')
    throw invalid(`auto.commit.enable must be true or false, not ${commits}`);
  return {
    group,
    name: id || name || `rest-consumer-${randomUUID()}`,
    format,
    from,
    isAutoCommitted: commits === 'true',
    minBytes: numberOf(fields, 'fetch.min.bytes', 'responseMinBytes') ?? 0,
    waitMs: Math.min(maxWaitMs, numberOf(fields, 'consumer.request.timeout.ms', 'requestWaitMs') ?? defaultWaitMs),
  };
}

function resetPolicyOf(given: string): OffsetSpec | null {
  const name = given.trim().toLowerCase();
  if (name === 'earliest' || name === 'latest') return name;
  if (name === 'none') return null;
  const seconds = name.startsWith('by_duration:') ? durationSeconds(given.trim().slice('by_duration:'.length)) : -1;
  if (!(seconds >= 0))
    throw invalid(
      `auto.offset.reset must be earliest, latest, none or a duration such as by_duration:PT1H, not ${given}`,
    );
  return {
    // The duration counts back from each reset, not from the consumer's creation.
    get timestampMs() {
      return Math.max(0, Math.round(Date.now() - 1000 * seconds));
    },
  };
}

/** Clients send -1 for the default. */
function numberOf(
  fields: Partial<ValueOf<typeof newConsumer>>,
  name: keyof typeof fields,
  olderName: keyof typeof fields,
): number | undefined {
  const given = (fields[name] ?? fields[olderName])?.trim();
  if (given === undefined || ['-1', '', 'null'].includes(given)) return undefined;
  const value = Math.trunc(Number(given));
  if (!/\d/.test(given) || !Number.isInteger(value) || value < 0 || value > maxInt)
    throw invalid(`${name} is not a number: ${given}`);
  return value;
}

function invalid(reason: string): HttpError {
  return new HttpError(42204, `Invalid consumer configuration: ${reason}`);
}
