import { writeJson } from '../http/json-text.ts';
import { Reply, type Route } from '../http/route.ts';
import { chosenPartitions } from '../shared/chosen-partitions.ts';
import { parseFilter } from '../shared/filter.ts';
import { decodingOf, describedRecord } from '../shared/readable.ts';
import type { RestServices } from './v2/topics.ts';

/** An empty comment is sent at this interval, so that proxies do not close the connection. */
const silenceMs = 15_000;

/** Sends records of a topic as they arrive, for a browser's EventSource and `curl -N`. */
export function eventRoutes(services: RestServices): Route[] {
  return [
    {
      method: 'GET',
      path: '/topics/:topic/events',
      summary:
        'Streams committed records as server-sent events; the id of an event is the position to resume from. `readable` shows decimals and times, and `uncommitted` adds open and aborted transactions',
      query: {
        from: 'string',
        partition: 'integer',
        filter: 'string',
        readable: 'boolean',
        uncommitted: 'boolean',
        keyFormat: 'string',
        valueFormat: 'string',
      },
      handle: async (call) => {
        const client = await services.client();
        const { name: topic, partitions } = await client.admin.topic(call.part('topic'));
        const hints: string[] = [];
        const filter = parseFilter(call.text('filter') || 'true', undefined, (hint) => hints.push(hint));
        const decoding = decodingOf(call);
        const places = new Map(parsePositions(call.request.headers.get('last-event-id')));
        const from = call.text('from') === 'earliest' ? 'earliest' : 'latest';
        const isolation = call.flag('uncommitted') ? 'read_uncommitted' : 'read_committed';
        const wanted = chosenPartitions(partitions, call.count('partition')).map(({ partition }) => ({
          topic,
          partition,
        }));
        if (from === 'latest') {
          // Resolve every partition's position now, so that a reconnecting caller misses no records in the other
          // partitions.
          const ends = await client.admin.offsets(
            wanted.map((place) => ({ ...place, at: from })),
            isolation,
          );
          for (const { partition, offset } of ends) places.set(partition, places.get(partition) ?? offset);
        }
        const reader = client.reader({
          partitions: wanted.map((place) => ({ ...place, from: places.get(place.partition) ?? from })),
          isolation,
        });
        const events = async function* (): AsyncGenerator<Uint8Array, void, void> {
          try {
            yield Buffer.from(places.size === 0 ? ': connected\n\n' : `id: ${formatPositions(places)}\n\n`);
            for (;;) {
              const records = await reader.read({ maxWaitMs: silenceMs });
              if (records.length === 0) yield Buffer.from(': nothing new\n\n');
              for (const record of records) {
                places.set(record.partition, record.offset + 1);
                const described = await describedRecord(services.payloads, record, decoding);
                if (filter(described))
                  yield Buffer.from(`id: ${formatPositions(places)}\ndata: ${writeJson(described)}\n\n`);
              }
              // A comment, because clients expect a record in every event.
              for (const hint of hints.splice(0)) yield Buffer.from(`: ${hint}\n\n`);
            }
          } finally {
            await reader.close();
          }
        };
        const headers = { 'Content-Type': 'text/event-stream', 'Cache-Control': 'no-store' };
        return new Reply(200, events(), headers);
      },
    },
  ];
}

function formatPositions(places: ReadonlyMap<number, number>): string {
  return [...places].map(([partition, offset]) => `${partition}:${offset}`).join(',');
}

function parsePositions(text: string | null): [number, number][] {
  if (text === null || !/^\d{1,9}:\d{1,15}(,\d{1,9}:\d{1,15})*$/.test(text)) return [];
  return text.split(',').map((each) => each.split(':').map(Number) as [number, number]);
}
