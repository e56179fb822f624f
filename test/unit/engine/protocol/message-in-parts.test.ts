import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  encodeMetadataResponse,
  type MetadataResponse,
  type MetadataResponseTopic,
} from '#engine/protocol/generated/metadata-response.js';
import { ListsInParts, MessageInParts } from '#engine/protocol/message-in-parts.ts';
import type { Init } from '#engine/protocol/types.ts';
import { Writer } from '#engine/protocol/writer.ts';

type Topic = Init<MetadataResponseTopic>;

function topic(name: string, partitions: number): Topic {
  const replicaNodes = [1, 2, 3];
  return {
    name,
    partitions: Array.from({ length: partitions }, (_, partitionIndex) => ({ partitionIndex, replicaNodes })),
  };
}

function* partsOf<T>(all: readonly T[], max: number): Generator<readonly T[], readonly T[], undefined> {
  let from = 0;
  for (; from + max < all.length; from += max) yield all.slice(from, from + max);
  return all.slice(from);
}

test('a message whose lists are encoded in parts, even nested ones, equals one encoded at once', () => {
  // Covers one-byte and two-byte counts, an empty list, and a list of exactly one part.
  const topics = [topic('a', 3), topic('b', 300), topic('c', 0), topic('d', 7), topic('e', 8), topic('f', 150)];
  const message: Init<MetadataResponse> = { brokers: [{ nodeId: 1, host: 'h', port: 9 }], clusterId: 'c', topics };
  for (let version = 0; version <= 13; version++) {
    const whole = new Writer();
    encodeMetadataResponse(whole, message, version);
    for (const max of [1, 4, 7]) {
      const lists = new ListsInParts();
      const inParts = topics.map((one) => ({ ...one, partitions: lists.of(partsOf(one.partitions!, max)) }));
      const first = { ...message, topics: lists.of(partsOf(inParts, 2)) };
      assert.equal(lists.areComplete, false);
      const seen: object[] = [];
      const encoding = new MessageInParts(lists, (part) => seen.push(part)).encode(
        { encode: encodeMetadataResponse },
        first,
        version,
        9,
      );
      let steps = 1;
      let next = encoding.next();
      for (; next.done !== true; next = encoding.next()) steps++;
      const bytes = Buffer.concat(next.value);
      assert.deepEqual(bytes.subarray(9), Buffer.from(whole.toBytes()), `version ${version}, ${max} at once`);
      assert.ok(steps >= 450 / max, `${steps} steps`);
      assert.equal(seen.length, steps);
    }
  }
});

test('a list that fits in one part is complete, and no further part is requested', () => {
  const lists = new ListsInParts();
  assert.deepEqual(lists.of(partsOf([1, 2, 3], 3)), [1, 2, 3]);
  assert.deepEqual(lists.of(partsOf([], 3)), []);
  assert.equal(lists.areComplete, true);
});
