import { KafkaError, NoResponse } from '#client/errors.ts';
import type { Producer, ProducerRecord } from '#client/producer.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { HttpError } from '../../../common/http-error.ts';
import { EventLoopYielder } from '../../http/event-loop-yielder.ts';
import { int32, integer, text } from '../../http/jackson-shapes.ts';
import { writeJson } from '../../http/json-text.ts';
import { type Call, Reply } from '../../http/route.ts';
import { anything, listOf, object, optional, type ValueOf } from '../../http/shapes.ts';
import type { Payloads, SchemaVersion } from '../../shared/payloads.ts';
import { chosenSchema, type EmbeddedFormat, newestSchema, schemaTypeOf, toBytes } from '../embedded.ts';
import { formatOf, restContentType } from './content-type.ts';
import type { RestServices } from './topics.ts';

const maxRecords = 100_000;

export const production = object({
  records: listOf(
    object({ key: optional(anything), value: optional(anything), partition: optional(integer(0, 2 ** 31 - 1)) }),
    1,
    maxRecords,
  ),
  key_schema: optional(text),
  key_schema_id: optional(int32),
  value_schema: optional(text),
  value_schema_id: optional(int32),
});

type ProduceBody = ValueOf<typeof production>;

/** Produces records, to a specific partition if the URL names one. Returns a result or error per record. */
export async function produce(services: RestServices, call: Call<ProduceBody>, partition?: number): Promise<Reply> {
  const { payloads } = services;
  const topic = call.part('topic');
  const format = formatOf(call.request.headers.get('content-type')) ?? 'binary';
  const body = await call.body();
  const keySchema = await schemaFor(payloads, body, format, { topic, part: 'key' });
  const valueSchema = await schemaFor(payloads, body, format, { topic, part: 'value' });
  const breaks = new EventLoopYielder();
  const ready: ProducerRecord[] = [];
  for (const record of body.records) {
    const key = await toBytes(payloads, format, keySchema, record.key);
    const value = await toBytes(payloads, format, valueSchema, record.value);
    const place = record.partition ?? partition;
    ready.push({ topic, key, value, ...(place !== undefined && { partition: place }) });
    await breaks.take();
  }
  const outcomes = await deliverAll(await services.producer(), ready);
  const offsets = outcomes.map(describeOutcome);
  const response = { offsets, key_schema_id: keySchema?.id ?? null, value_schema_id: valueSchema?.id ?? null };
  return new Reply(statusOf(offsets), writeJson(response), { 'Content-Type': restContentType });
}

/** The schema of all keys, or of all values. Null if none of them needs one. */
async function schemaFor(
  payloads: Payloads,
  body: ProduceBody,
  format: EmbeddedFormat,
  { topic, part }: { readonly topic: string; readonly part: 'key' | 'value' },
): Promise<SchemaVersion | null> {
  const schemaType = schemaTypeOf[format];
  // No schema is needed if all records omit this part, as tombstones do.
  if (schemaType === undefined || body.records.every((record) => record[part] === undefined)) return null;
  const subject = `${topic}-${part}`;
  const [id, schema] = [body[`${part}_schema_id`], body[`${part}_schema`]];
  if (id !== undefined || schema !== undefined) return chosenSchema(payloads, { subject, schemaType, id, schema });
  const newest = await newestSchema(payloads, subject);
  if (newest !== null) return newest;
  throw new HttpError(part === 'key' ? 42201 : 42202, `${part}_schema or ${part}_schema_id is missing`);
}

type Outcome = { readonly partition: number; readonly offset: number } | KafkaError | NoResponse;

/** Records are sent in their order. */
async function deliverAll(producer: Producer, records: readonly ProducerRecord[]): Promise<Outcome[]> {
  const breaks = new EventLoopYielder();
  const deliveries: Promise<Outcome>[] = [];
  for (const record of records) {
    const delivery = producer.send(record).catch((error: unknown) => {
      if (error instanceof KafkaError || error instanceof NoResponse) return error;
      throw error;
    });
    deliveries.push(delivery);
    // Failures are reported below, after all records have been sent.
    delivery.catch(() => undefined);
    await breaks.take();
  }
  return Promise.all(deliveries);
}

const authErrorCodes: ReadonlyMap<number, number> = new Map([
  [errorCode.SASL_AUTHENTICATION_FAILED, 40101],
  [errorCode.TOPIC_AUTHORIZATION_FAILED, 40301],
  [errorCode.CLUSTER_AUTHORIZATION_FAILED, 40301],
]);

function describeOutcome(outcome: Outcome) {
  if (!(outcome instanceof Error)) {
    const { partition, offset } = outcome;
    return { partition, offset, error_code: null, error: null };
  }
  const isKafka = outcome instanceof KafkaError;
  const code = isKafka ? authErrorCodes.get(outcome.code) : undefined;
  const otherwise = !isKafka || outcome.isRetriable ? 50003 : 50002;
  const error = isKafka ? outcome.text : outcome.message;
  return { partition: null, offset: null, error_code: code ?? otherwise, error };
}

/** Reflects authorization failures in the status, for clients that check nothing else. */
function statusOf(offsets: readonly { readonly error_code: number | null }[]): number {
  const codes = new Set(offsets.map(({ error_code: code }) => code));
  if (codes.has(40101)) return 401;
  return codes.has(40301) ? 403 : 200;
}
