import type { TopicPartition } from '#client/cluster.ts';
import { groupOffsets } from '#client/groups.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import { HttpError } from '../../../common/http-error.ts';
import { Caller } from '../../http/caller.ts';
import { EventLoopYielder } from '../../http/event-loop-yielder.ts';
import { integer, text, time } from '../../http/jackson-shapes.ts';
import { writeJson } from '../../http/json-text.ts';
import { type Call, Reply, type Route, withBody } from '../../http/route.ts';
import { listOf, object, optional } from '../../http/shapes.ts';
import type { Payloads } from '../../shared/payloads.ts';
import { fromBytes } from '../embedded.ts';
import { consumerSettings, maxWaitMs, newConsumer } from './consumer-settings.ts';
import { type Consumer, type Consumers, type ReadLimits, usualReadLimits } from './consumers.ts';
import { contentTypeOf, formatOf } from './content-type.ts';
import { requireGroupRead, requireTopicRead } from './read-permissions.ts';
import { compileTopicPattern } from './topic-pattern.ts';
import type { RestServices } from './topics.ts';

const nothing = new Reply(204, null);
const instance = '/consumers/:group/instances/:instance';

const place = { topic: text, partition: integer(0, 2 ** 31 - 1) };
const places = object({ partitions: listOf(object(place)) });
const position = object({ ...place, offset: integer(0), metadata: optional(text) });
/** The offset of the last record that was read: -1 if there is none. */
const lastRead = object({ ...place, offset: integer(-1), metadata: optional(text) });
const moment = object({ ...place, timestamp: time, metadata: optional(text) });

/** The consumer in a request, if it belongs to the caller. Throws HttpError. */
type FindConsumer = (call: Call) => Promise<Consumer>;

/** Members of groups that callers create, use and remove over HTTP. */
export function consumerRoutes(
  services: RestServices,
  consumers: Consumers,
  limits: ReadLimits = usualReadLimits,
): Route[] {
  const found: FindConsumer = async (call) => {
    const consumer = consumers.get(call.part('group'), call.part('instance'), Caller.current!);
    if (hasAddressChanged(consumer)) await requireGroupRead(await services.client(), consumer.settings.group);
    consumer.connection.renew();
    return consumer;
  };
  return [
    withBody(optional(newConsumer), {
      method: 'POST',
      path: '/consumers/:group',
      summary: 'Creates a consumer in the group. It lasts until it is deleted or has been idle for five minutes',
      handle: async (call) => {
        const settings = consumerSettings(call.part('group'), (await call.body()) ?? {});
        await consumers.create(settings, Caller.current!, services.lastingClient);
        const url = new URL(call.request.url);
        return {
          instance_id: settings.name,
          base_uri: `${url.origin}${url.pathname.replace(/\/$/, '')}/instances/${encodeURIComponent(settings.name)}`,
        };
      },
    }),
    {
      method: 'DELETE',
      path: instance,
      summary: 'Removes a consumer',
      handle: async (call) => {
        await consumers.remove(await found(call));
        return nothing;
      },
    },
    ...subscriptionRoutes(found),
    {
      method: 'GET',
      path: `${instance}/records`,
      summary: 'Fetches the next records',
      query: { timeout: 'integer', max_bytes: 'integer' },
      handle: async (call) => read(services, await found(call), call, limits),
    },
    ...offsetRoutes(services, found),
  ];
}

/** Whether the request comes from a different address than the one forwarded for the consumer. */
function hasAddressChanged({ connection: { address } }: Consumer): boolean {
  return address !== null && address !== Caller.current?.address;
}

function subscriptionRoutes(found: FindConsumer): Route[] {
  const change = async (call: Call, work: (consumer: Consumer) => Promise<void>): Promise<Reply> => {
    const consumer = await found(call);
    await consumer.inTurn(() => work(consumer));
    return nothing;
  };
  return [
    withBody(object({ topics: optional(listOf(text)), topic_pattern: optional(text) }), {
      method: 'POST',
      path: `${instance}/subscription`,
      summary: 'Subscribes a consumer to topics',
      handle: async (call) => {
        const { topics, topic_pattern: pattern } = await call.body();
        if (topics === undefined && pattern === undefined)
          throw new HttpError(422, 'topics or topic_pattern is missing');
        // Clients that always send both fields leave the unused one empty.
        const usesTopics = topics !== undefined && (topics.length > 0 || !pattern);
        return change(call, (consumer) => consumer.subscribe(usesTopics ? topics : compileTopicPattern(pattern!)));
      },
    }),
    {
      method: 'GET',
      path: `${instance}/subscription`,
      summary: 'The topics that a consumer reads',
      handle: async (call) => ({ topics: (await found(call)).subscription }),
    },
    {
      method: 'DELETE',
      path: `${instance}/subscription`,
      summary: 'Ends the subscription or the assignment',
      handle: (call) => change(call, (consumer) => consumer.unsubscribe()),
    },
    withBody(places, {
      method: 'POST',
      path: `${instance}/assignments`,
      summary: 'Assigns partitions to a consumer, without regard to its group',
      handle: async (call) => {
        const { partitions } = await call.body();
        return change(call, (consumer) => consumer.assign(partitions));
      },
    }),
    {
      method: 'GET',
      path: `${instance}/assignments`,
      summary: 'The partitions that a consumer reads',
      handle: async (call) => ({ partitions: (await found(call)).assignments }),
    },
  ];
}

async function read(
  services: RestServices,
  consumer: Consumer,
  call: Call,
  { maxBytes, maxRecords }: ReadLimits,
): Promise<Reply> {
  const { format, waitMs } = consumer.settings;
  const wanted = formatOf(call.request.headers.get('accept'));
  if (wanted !== undefined && wanted !== format)
    throw new HttpError(
      40601,
      'The requested embedded data format does not match the deserializer for this consumer instance',
    );
  // Clients send -1 for the default.
  const limitOf = (name: string, usual: number, max: number): number => {
    const wanted = call.count(name) ?? -1;
    return Math.min(wanted < 0 ? usual : wanted, max);
  };
  const timeoutMs = limitOf('timeout', waitMs, maxWaitMs);
  const limits = { maxBytes: limitOf('max_bytes', maxBytes, maxBytes), maxRecords };
  const response = await consumer.inTurn(async () => {
    const records = await consumer.read(timeoutMs, limits);
    try {
      if (hasAddressChanged(consumer)) await requireTopicRead(await services.client(), records);
    } catch (error) {
      consumer.putBack(records);
      throw error;
    }
    return decodeRecords(services.payloads, consumer, records);
  });
  return new Reply(200, writeJson(response), { 'Content-Type': contentTypeOf(format) });
}

/**
 * Decodes records up to the first that does not match the consumer's format. The next read reports that error, and the
 * following read skips the record.
 */
async function decodeRecords(
  payloads: Payloads,
  consumer: Consumer,
  records: readonly ConsumerRecord[],
): Promise<object[]> {
  const { format } = consumer.settings;
  const response: object[] = [];
  const breaks = new EventLoopYielder();
  for (const record of records) {
    const { topic, partition, offset } = record;
    try {
      const key = await fromBytes(payloads, format, record, 'key');
      const value = await fromBytes(payloads, format, record, 'value');
      response.push({ topic, key, value, partition, offset });
      await breaks.take();
    } catch (error) {
      const isOfRecord = error instanceof HttpError && (error.status === 400 || error.status === 422);
      const isPassed = isOfRecord && response.length === 0;
      consumer.putBack(records.slice(response.length + (isPassed ? 1 : 0)));
      if (isPassed) throw new HttpError(error.code, `${topic}-${partition} at offset ${offset}: ${error.message}`);
      if (!isOfRecord) throw error;
      break;
    }
  }
  return response;
}

function offsetRoutes(services: RestServices, found: FindConsumer): Route[] {
  return [
    withBody(optional(object({ offsets: optional(listOf(lastRead)) })), {
      method: 'POST',
      path: `${instance}/offsets`,
      summary: 'Commits offsets; without a body, those of all records that were read',
      handle: async (call) => {
        const consumer = await found(call);
        const offsets = (await call.body())?.offsets;
        // This API expects the offset of the last record that was read, not the next one.
        const next = offsets?.map((each) => ({ ...each, offset: each.offset + 1 }));
        if (hasAddressChanged(consumer)) await requireTopicRead(await services.client(), next ?? consumer.assignments);
        await consumer.inTurn(() => consumer.commit(next));
        return [];
      },
    }),
    withBody(optional(places), {
      method: 'GET',
      path: `${instance}/offsets`,
      summary: 'The offsets that the group has committed for partitions',
      handle: async (call) => {
        const body = await call.body();
        if (body === undefined) throw new HttpError(40402, 'Partition not found.');
        const wanted = new Set(body.partitions.map(nameOf));
        const all = await groupOffsets(await services.client(), (await found(call)).settings.group);
        const byName = new Map(all.map((each) => [nameOf(each), each]));
        const offsets = [...wanted].flatMap((name) => byName.get(name) ?? []);
        return {
          offsets: offsets.map(({ topic, partition, offset: next, metadata }) => {
            return { topic, partition, offset: next, metadata };
          }),
        };
      },
    }),
    withBody(object({ offsets: optional(listOf(position)), timestamps: optional(listOf(moment)) }), {
      method: 'POST',
      path: `${instance}/positions`,
      summary: 'Seeks to the given offsets or timestamps',
      handle: async (call) => {
        const consumer = await found(call);
        const { offsets = [], timestamps = [] } = await call.body();
        await consumer.inTurn(async () => {
          for (const { offset: to, ...partition } of offsets) consumer.seek(partition, to);
          await consumer.seekToTimes(timestamps);
        });
        return nothing;
      },
    }),
    seekRoute(found, 'beginning', 'Seeks to the beginning'),
    seekRoute(found, 'end', 'Seeks to the end'),
  ];
}

function seekRoute(found: FindConsumer, to: 'beginning' | 'end', summary: string): Route {
  return withBody(places, {
    method: 'POST',
    path: `${instance}/positions/${to}`,
    summary,
    handle: async (call) => {
      const consumer = await found(call);
      const { partitions } = await call.body();
      await consumer.inTurn(async () => {
        // As in Java, an empty list means all assigned partitions.
        for (const partition of partitions.length === 0 ? consumer.assignments : partitions)
          consumer.seek(partition, to === 'beginning' ? 'earliest' : 'latest');
      });
      return nothing;
    },
  });
}

function nameOf({ topic, partition }: TopicPartition): string {
  return `${partition} ${topic}`;
}
