import assert from 'node:assert/strict';
import type { ClientConnection } from '#client/connection.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import type { ProduceResponse } from '#engine/protocol/generated/produce-response.js';
import type { SeededRandom } from '../samples/seeded-random.ts';
import { newProducerId } from './calls.ts';
import { batchOf, fetchMessage, produceMessage, recordsIn, versions } from './messages.ts';

export const partitions = [0, 1, 2];

/** An idempotent producer with five requests in flight, and a consumer with a fetch session. Any error is fatal. */
export class OrderedLoad {
  isStopping = false;
  produced = 0;
  private isProducing = true;
  private readonly topic: string;

  constructor(topic: string) {
    this.topic = topic;
  }

  async produce(connection: ClientConnection, port: number, random: SeededRandom): Promise<void> {
    const identity = await newProducerId(port);
    const send = async (sequence: number): Promise<void> => {
      const value = Buffer.alloc(4 + random.below(random.below(20) === 0 ? 400_000 : 8000), sequence);
      value.writeInt32BE(sequence);
      const records = batchOf([value], { ...identity, baseSequence: sequence });
      const message = produceMessage(partitions.map((partition) => ({ topic: this.topic, partition, records })));
      const response: ProduceResponse = await connection.call(apiKey.Produce, versions.produce, message);
      const results = response.responses[0]!.partitionResponses.map((one) => [one.errorCode, Number(one.baseOffset)]);
      assert.deepEqual(
        results,
        partitions.map(() => [0, sequence]),
      );
    };
    const lane = async (): Promise<void> => {
      while (!this.isStopping) await send(this.produced++);
    };
    await Promise.all(Array.from({ length: 5 }, lane));
    this.isProducing = false;
  }

  async consume(connection: ClientConnection): Promise<void> {
    const offsets = new Map(partitions.map((partition) => [partition, 0]));
    const isBehind = (): boolean => [...offsets.values()].some((offset) => offset < this.produced);
    for (let sessionId = 0, sessionEpoch = 0; this.isProducing || isBehind(); sessionEpoch++) {
      const message = { ...fetchMessage(this.topic, offsets, { maxWaitMs: 200 }), sessionId, sessionEpoch };
      const response: FetchResponse = await connection.call(apiKey.Fetch, versions.fetch, message);
      assert.equal(response.errorCode, 0);
      sessionId = response.sessionId;
      assert.notEqual(sessionId, 0);
      for (const { partitionIndex, errorCode, records } of response.responses.flatMap((one) => one.partitions)) {
        assert.equal(errorCode, 0);
        for (const { offset, value } of recordsIn(records ?? new Uint8Array(0))) {
          const expected = offsets.get(partitionIndex)!;
          assert.deepEqual([offset, value.readInt32BE(0)], [expected, expected]);
          offsets.set(partitionIndex, expected + 1);
        }
      }
    }
    assert.deepEqual(
      [...offsets.values()],
      partitions.map(() => this.produced),
    );
  }
}
