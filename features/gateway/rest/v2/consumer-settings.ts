import { randomUUID } from 'node:crypto';
import { HttpError } from '../../../common/http-error.ts';
import { object, optional, scalar, text, type ValueOf } from '../../http/shapes.ts';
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
  const from = fields['auto.offset.reset']?.toLowerCase() ?? 'latest';
  if (from !== 'earliest' && from !== 'latest')
    throw invalid(`auto.offset.reset must be earliest or latest, not ${from}`);
  const commits = (fields['auto.commit.enable'] ?? 'true').toLowerCase();
  if (commits !== 'true' && commits !== 'false')
    throw invalid(`auto.commit.enable must be true or false, not ${commits}`);
  return {
    group,
    name: id || name || `rest-consumer-${randomUUID()}`,
    format,
    from,
    isAutoCommitted: commits === 'true',
    minBytes: Math.max(1, numberOf(fields, 'fetch.min.bytes', 'responseMinBytes') ?? 1),
    waitMs: Math.min(maxWaitMs, numberOf(fields, 'consumer.request.timeout.ms', 'requestWaitMs') ?? defaultWaitMs),
  };
}

/** Clients send -1 for the default. */
function numberOf(
  fields: Partial<ValueOf<typeof newConsumer>>,
  name: keyof typeof fields,
  olderName: keyof typeof fields,
): number | undefined {
  const given = fields[name] ?? fields[olderName];
  if (given === undefined || given === '-1') return undefined;
  const value = Number(given);
  if (!/\d/.test(given) || !Number.isInteger(value) || value < 0 || value > maxInt)
    throw invalid(`${name} is not a number: ${given}`);
  return value;
}

function invalid(reason: string): HttpError {
  return new HttpError(42204, `Invalid consumer configuration: ${reason}`);
}
