/** Fuzzes the view that followers read Fetch responses with. The generated decoder is its oracle. */
import assert from 'node:assert/strict';
import { decodeFetchResponse, encodeFetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { uuidFromBytes } from '#engine/protocol/uuid.ts';
import { FetchResponseView } from '#engine/protocol/views/fetch-response-view.ts';
import { Writer } from '#engine/protocol/writer.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { damage } from '../support/damage.ts';
import { FuzzFailure, type FuzzTarget, hex } from '../support/target.ts';

const view = new FetchResponseView();

function randomResponse(random: SeededRandom, version: number): Uint8Array {
  const some = <T>(make: () => T): T[] => Array.from({ length: random.below(4) }, make);
  const offset = () => BigInt(random.below(1 << 20)) * BigInt(random.below(1 << 20)) - 1n;
  const bytes = (length: number) => Uint8Array.from({ length }, () => random.below(256));
  const tags = () => (random.oneIn(4) ? [{ tag: 9, data: bytes(random.below(5)) }] : []);
  const partition = () => ({
    partitionIndex: random.below(1000),
    errorCode: random.below(3),
    highWatermark: offset(),
    lastStableOffset: offset(),
    logStartOffset: offset(),
    ...(random.oneIn(3) && { divergingEpoch: { epoch: random.below(9), endOffset: offset() } }),
    ...(random.oneIn(3) && { currentLeader: { leaderId: 1, leaderEpoch: 2 } }),
    abortedTransactions: random.oneIn(2) ? null : some(() => ({ producerId: offset(), firstOffset: offset() })),
    records: random.oneIn(4) ? null : bytes(random.below(200)),
    unknownTaggedFields: tags(),
  });
  const topic = () => ({
    topicId: uuidFromBytes(bytes(16), 0),
    partitions: some(partition),
    unknownTaggedFields: tags(),
  });
  const writer = new Writer();
  const response = { errorCode: random.below(2), sessionId: random.below(99), responses: some(topic) };
  encodeFetchResponse(writer, response, version);
  return writer.toBytes();
}

function viewed(): unknown[] {
  const fields: unknown[] = [view.errorCode, view.sessionId];
  while (view.nextTopic()) {
    fields.push(uuidFromBytes(view.bytes, view.topicIdStart));
    while (view.nextPartition()) {
      const { partition, partitionErrorCode, highWatermark, logStartOffset, recordsStart, recordsEnd } = view;
      fields.push(partition, partitionErrorCode, highWatermark, logStartOffset);
      fields.push(view.divergingEpoch, view.divergingEndOffset, hex(view.bytes.subarray(recordsStart, recordsEnd)));
    }
  }
  return fields;
}

function decoded(bytes: Uint8Array, version: number): unknown[] {
  const { errorCode, sessionId, responses } = decodeFetchResponse(new Reader(bytes), version);
  const fields: unknown[] = [errorCode, sessionId];
  for (const { topicId, partitions } of responses) {
    fields.push(topicId);
    for (const { divergingEpoch, records, ...data } of partitions) {
      fields.push(data.partitionIndex, data.errorCode, Number(data.highWatermark), Number(data.logStartOffset));
      fields.push(divergingEpoch.epoch, Number(divergingEpoch.endOffset), hex(records ?? new Uint8Array(0)));
    }
  }
  return fields;
}

export const fetchResponsesTarget: FuzzTarget = {
  name: 'fetch-responses',
  weight: 5,
  casesPerRound: 5000,
  begin: () => ({
    run(random) {
      const version = 13 + random.below(6);
      const whole = randomResponse(random, version);
      const bytes = random.oneIn(2) ? whole : damage(whole, random);
      try {
        view.open(bytes, version);
      } catch (error) {
        if (bytes !== whole && error instanceof ProtocolError) return { decoded: false };
        throw new FuzzFailure(`a Fetch response of version ${version}: ${hex(bytes)}`, { cause: error });
      }
      // A response that opens can be iterated in full, even if it is damaged.
      const fields = viewed();
      if (bytes === whole) assert.deepEqual(fields, decoded(whole, version));
      return { decoded: true };
    },
  }),
};
