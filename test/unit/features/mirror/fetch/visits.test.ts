/** Measures the work of a mirror's fetchers by counting map and set iterations, and the partitions in each request. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { sourceTopicIdKey } from '#engine/base/mirror.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { FetchRequest } from '#engine/protocol/generated/fetch-request.js';
import type { ListOffsetsRequest } from '#engine/protocol/generated/list-offsets-request.js';
import { mirroredLogError } from '#engine/protocol/mirror-actions.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { initialDefinition } from '#features/mirror/admin/definitions.ts';
import type { Destination, MirrorSource } from '#features/mirror/fetch/clusters.ts';
import { MirrorFetchers } from '#features/mirror/fetch/fetchers.ts';
import { defaultOptions } from '#features/mirror/setup/options.ts';
import { checksum } from '#native/checksum.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';
import { MemoryMirrorStore } from '../../../../support/worlds/memory-mirror-store.ts';
import { SteppedClock } from '../../../../support/worlds/stepped-clock.ts';

/** Counts the iterations that `begin` causes. The fakes do no I/O, so all the work completes in one event loop turn. */
async function visitsOf(begin: () => void): Promise<number> {
  let visits = 0;
  const prototypes: Iterator<unknown>[] = [new Map().keys(), new Set().keys()].map(Object.getPrototypeOf);
  const originals = prototypes.map(({ next }) => next);
  await nextTurn();
  for (const [at, prototype] of prototypes.entries()) {
    prototype.next = function (this: Iterator<unknown>) {
      visits++;
      return originals[at].call(this);
    };
  }
  try {
    begin();
    await nextTurn();
    return visits;
  } finally {
    for (const [at, prototype] of prototypes.entries()) prototype.next = originals[at];
  }
}

interface PendingFetch {
  readonly request: FetchRequest;
  readonly respond: (response: object) => void;
}

function emptySource(indexes: readonly number[], fetches: PendingFetch[]): MirrorSource {
  const partitions = indexes.map((partitionIndex) => ({ partitionIndex, leaderId: 1, leaderEpoch: 0 }));
  const call = async (key: number, request: FetchRequest | ListOffsetsRequest) => {
    if (key === apiKey.Fetch)
      return new Promise((respond) => fetches.push({ request: request as FetchRequest, respond }));
    return {
      topics: [
        { name: 't', partitions: request.topics[0].partitions.map((each) => ({ ...each, errorCode: 0, offset: 0n })) },
      ],
    };
  };
  return {
    readMetadata: async () => ({
      clusterId: 'east',
      brokers: [{}],
      topics: [{ name: 't', topicId: 'id', errorCode: 0, partitions }],
    }),
    connect: () => ({ versionOf: async () => 14, call, close: () => {} }),
  } as unknown as MirrorSource;
}

const destination: Destination = {
  alter: async (_action, changes) =>
    changes.map(({ afterOffset, batches }) => ({
      ...mirroredLogError(0),
      logStartOffset: 0,
      endOffset: afterOffset + Math.sign(batches.length),
    })),
  read: () => assert.fail('topics with IDs are not read'),
};

async function countWork(count: number) {
  const [indexes, clock, fetches] = [[...Array(count).keys()], new SteppedClock(), [] as PendingFetch[]];
  const environment = {
    source: emptySource(indexes, fetches),
    destination,
    clock,
    logger: new MemoryLogger(),
    store: new MemoryMirrorStore(),
    maxRequestBytes: 1e8,
  };
  const definition = initialDefinition(
    { ...defaultOptions, bootstrapServers: 'east:9092', topicsInclude: ['t'] },
    'east',
  );
  const fetchers = new MirrorFetchers({ name: 'm', definition, followsLogStart: true, environment });
  const led = new Map(indexes.map((index) => [index, 200_000]));
  const adding = await visitsOf(() => {
    fetchers.setTopic('t', {
      name: 't',
      id: 'id',
      partitionCount: count,
      configs: new Map([[sourceTopicIdKey, 'id']]),
      led,
    });
    clock.advance(20);
  });
  assert.equal(fetchers.report()[0].mirroring, count);
  fetches.length = 1;
  const fetchOf = async (partitions: readonly object[]) => {
    const response = { errorCode: 0, sessionId: 1, throttleTimeMs: 0, responses: [{ topicId: 'id', partitions }] };
    const visits = await visitsOf(() => fetches.pop()!.respond(response));
    return { visits, named: fetches[0].request.topics.flatMap((topic) => topic.partitions).length };
  };
  const records = new BatchBuilder({}).append(1, null, Buffer.from('a')).build(checksum);
  const busy = await fetchOf([{ partitionIndex: 3, errorCode: 0, highWatermark: 1n, logStartOffset: 0n, records }]);
  return { adding: adding / count, busy, idle: await fetchOf([]) };
}

test('the cost of a fetch, and of adding a partition, does not grow from 10 to 10,000 partitions', async (t) => {
  const [few, some, many] = [await countWork(10), await countWork(1000), await countWork(10_000)];
  t.diagnostic(JSON.stringify({ few, many }));
  assert.deepEqual([few.busy.named, few.idle.named], [1, 0]);
  assert.ok(few.busy.visits > 0);
  assert.deepEqual([many.busy, many.idle], [few.busy, few.idle]);
  assert.ok(many.adding <= Math.min(few.adding, 1.05 * some.adding), `${many.adding} visits for each partition`);
});
