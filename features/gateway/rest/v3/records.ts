import type { Delivery } from '#client/partition-accumulator.ts';
import type { Producer } from '#client/producer.ts';
import { HttpError } from '../../../common/http-error.ts';
import { Caller } from '../../http/caller.ts';
import { int32, text, time } from '../../http/jackson-shapes.ts';
import { jsonObjects } from '../../http/json-stream.ts';
import { readJsonText, writeJson } from '../../http/json-text.ts';
import { Reply, type Route, withBody } from '../../http/route.ts';
import { anything, listOf, object, optional, readValue, type ValueOf } from '../../http/shapes.ts';
import { bytesOfBase64, maxProduceBytes } from '../embedded.ts';
import { errorOf } from '../errors.ts';
import type { RestServices } from '../v2/topics.ts';
import { encodedData, recordData } from './record-data.ts';
import { type PendingResponse, responsesInOrder } from './responses-in-order.ts';
import { type ClusterCall, clusterHandler } from './services.ts';

const maxEntries = 10_000;
/** The limits on a stream's in-flight records. */
const inOneStream = { maxItems: 1000, maxSize: 1024 * 1024 };
const recordFields = {
  partition_id: optional(int32),
  headers: optional(listOf(object({ name: text, value: optional(text) }))),
  key: optional(recordData),
  value: optional(recordData),
  timestamp: optional(time),
};
const newRecord = object(recordFields);
const batch = object({ entries: listOf(object({ id: anything, ...recordFields })) });

interface Response {
  /** 200 if the record was written. */
  readonly error_code: number;
  readonly [field: string]: unknown;
}

/** Produces a single record, a stream of records in one body, or a batch with a result per record. */
export function recordRoutes(services: RestServices): Route[] {
  return [
    withBody(newRecord, {
      method: 'POST',
      path: '/clusters/:cluster/topics/:topic/records',
      summary: 'Writes records: JSON objects, one after the other, each acknowledged when it is written',
      isStreamed: true,
      handle: clusterHandler(services, (request) => writeStream(services, request)),
    }),
    withBody(batch, {
      method: 'POST',
      path: '/clusters/:cluster/topics/:topic/records:batch',
      summary: 'Writes several records, with a response for each',
      maxBodyBytes: maxProduceBytes,
      handle: clusterHandler(services, async (request) => {
        const { entries } = await request.call.body();
        const ids = checkedIds(entries.map(({ id }) => id));
        const producer = await services.producer();
        const begun: Promise<Response>[] = [];
        for (const entry of entries) {
          const { response } = await write(services, request, producer, () => entry);
          begun.push(response);
          // Internal errors are thrown below, after all records have been sent.
          response.catch(() => undefined);
        }
        const responses = await Promise.all(begun);
        const successes: object[] = [];
        const failures: object[] = [];
        for (const [index, { error_code: code, ...response }] of responses.entries()) {
          if (code === 200) successes.push({ id: ids[index], ...response });
          else failures.push({ id: ids[index], error_code: code, ...response });
        }
        return new Reply(207, writeJson({ successes, failures }), { 'Content-Type': 'application/json' });
      }),
    }),
  ];
}

/** Validates the IDs that correlate records with their results. Throws HttpError. */
function checkedIds(ids: readonly unknown[]): string[] {
  const refused = (reason: string) => new HttpError(42208, `Error: the batch is invalid: ${reason}`);
  if (ids.length === 0 || ids.length > maxEntries) throw refused(`it must have 1 to ${maxEntries} entries`);
  const names = ids.map((id) => {
    if (typeof id !== 'string' || !/^[\w-]{1,80}$/.test(id))
      throw refused('the id of an entry must be a string of 1 to 80 letters, digits, - and _');
    return id;
  });
  if (new Set(names).size < names.length) throw refused('two entries have the same id');
  return names;
}

async function writeStream(services: RestServices, request: ClusterCall): Promise<Reply> {
  const { hold } = request.call;
  const objects = jsonObjects(request.call, maxProduceBytes);
  const first = await objects.next();
  if (first.done === true) throw new HttpError(422, 'Payload error. Null input provided. Data is required.');
  const producer = await services.producer();
  const begin = async (json: string): Promise<PendingResponse<Response>> => {
    await producer.room();
    const { response } = await write(services, request, producer, () => recordIn(json));
    return { response: response.finally(() => hold(-json.length)), size: json.length };
  };
  const second = objects.next();
  let isOnly = false;
  second.then(
    ({ done }) => {
      isOnly = done === true;
    },
    () => undefined,
  );
  // Some callers wait for this response before they send the next record.
  const only = await (await begin(first.value)).response;
  if (isOnly) return new Reply(200, writeJson(only), { 'Content-Type': 'application/json' });
  const rest = async function* (): AsyncGenerator<string, void, void> {
    const next = await second;
    if (next.done !== true) yield next.value;
    yield* objects;
  };
  const further = responsesInOrder(rest(), begin, inOneStream);
  return new Reply(200, linesOf(only, further), { 'Content-Type': 'application/json' });
}

/** A line for each response. */
async function* linesOf(first: Response, further: AsyncIterable<Response[]>): AsyncGenerator<Uint8Array, void, void> {
  const lines = (responses: readonly object[]): Uint8Array =>
    Buffer.from(responses.map((each) => `${writeJson(each)}\n`).join(''));
  yield lines([first]);
  try {
    for await (const responses of further) yield lines(responses);
  } catch (error) {
    if (!(error instanceof HttpError)) throw error;
    yield lines([{ error_code: error.code, message: error.message }]);
  }
}

function recordIn(json: string): ValueOf<typeof newRecord> {
  try {
    return readValue(newRecord, readJsonText(json, 'the record'), 'the record');
  } catch (error) {
    throw error instanceof HttpError ? new HttpError(400, error.message) : error;
  }
}

/** Resolves once the record is queued, which preserves the order. `response` resolves when it is acknowledged. */
async function write(
  { payloads }: RestServices,
  { call, cluster }: ClusterCall,
  producer: Producer,
  read: () => ValueOf<typeof newRecord>,
): Promise<{ readonly response: Promise<Response> }> {
  const topic = call.part('topic');
  try {
    const { partition_id: partition, timestamp: timestampMs = Date.now(), headers = [], ...record } = read();
    if (partition !== undefined && partition < 0) throw new HttpError(40402, 'Partition not found.');
    const key = await encodedData(payloads, record.key, topic, 'key');
    const value = await encodedData(payloads, record.value, topic, 'value');
    const sent = producer.send({
      topic,
      key: key.bytes,
      value: value.bytes,
      headers: headers.map((each) => ({
        key: each.name,
        value: each.value === undefined ? null : bytesOfBase64(each.value),
      })),
      timestampMs,
      ...(partition !== undefined && { partition }),
    });
    const timestamp = new Date(timestampMs).toISOString();
    const written = ({ partition: partitionId, offset }: Delivery): Response => {
      const place = { cluster_id: cluster.clusterId, topic_name: topic, partition_id: partitionId, offset, timestamp };
      return { error_code: 200, ...place, key: key.described, value: value.described };
    };
    return { response: sent.then(written, refused) };
  } catch (error) {
    return { response: Promise.resolve(refused(error)) };
  }
}

/** Converts an error to a response, and rethrows internal errors. */
function refused(error: unknown): Response {
  const rejection = error instanceof HttpError ? error : errorOf(error);
  if (rejection === undefined) throw error;
  const caller = Caller.current;
  if (caller !== undefined && (rejection.status === 401 || rejection.status === 403)) caller.isDenied = true;
  return { error_code: rejection.code, message: rejection.message };
}
