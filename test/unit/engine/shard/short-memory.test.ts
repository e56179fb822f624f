/** Well-behaved clients that together send more than fits in memory. */
// This file needs its own process, because its large buffers cause many collections, which are slow in a full heap.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeFetchRequest } from '#engine/protocol/generated/fetch-request.js';
import { encodeProduceRequest } from '#engine/protocol/generated/produce-request.js';
import { Writer } from '#engine/protocol/writer.ts';
import { fetchMessage, produceMessage, versions } from '../../../support/clients/messages.ts';
import { requestFrame } from '../../../support/clients/test-connection.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { testBatch } from '../../../support/worlds/log-fixture.ts';
import { FakeClient, ShardGroup } from '../../../support/worlds/shard-group.ts';

const topic = { name: 'orders', id: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: 8 };
const partitions = Array.from({ length: topic.partitions }, (_, partition) => partition);
const clients = 150;
const steps = 700;
const seed = Number(process.env.MILLRACE_SEED ?? 1);

function produceFrame(random: SeededRandom): Uint8Array {
  const records = testBatch({ valueBytes: random.below(600_000) });
  const batches = partitions
    .filter(() => random.below(2) === 0)
    .map((partition) => ({ topic: topic.name, partition, records }));
  const writer = new Writer();
  encodeProduceRequest(writer, produceMessage(batches), versions.produce);
  return requestFrame(0, versions.produce, 1, writer.toBytes());
}

function fetchFrame(random: SeededRandom): Uint8Array {
  const offsets = new Map(partitions.map((partition) => [partition, random.below(3)]));
  const writer = new Writer();
  encodeFetchRequest(writer, fetchMessage(topic.name, offsets, { minBytes: 1 + random.below(20_000) }), versions.fetch);
  return requestFrame(1, versions.fetch, 1, writer.toBytes());
}

/** Sends each request in one or two parts, as fast as the broker reads them. */
class RetryingClient extends FakeClient {
  override isNative = true;
  asked = 0;
  responded = 0;
  private rest: Uint8Array = new Uint8Array(0);

  ask(frame: Uint8Array, firstBytes: number): void {
    if (this.rest.length > 0) {
      this.sendRest();
      return;
    }
    this.asked += 1;
    this.rest = frame;
    this.sendRest(firstBytes);
  }

  sendRest(bytes = this.rest.length): void {
    if (this.rest.length === 0) return;
    this.rest = this.rest.subarray(this.sendWhileRead(this.rest.subarray(0, bytes), 65_536));
  }

  get isDone(): boolean {
    this.responded += this.respondsTo().length;
    return this.rest.length === 0 && this.responded === this.asked;
  }
}

test('all clients are served without disconnects when their requests exceed the available memory', async (t) => {
  t.diagnostic(`MILLRACE_SEED=${seed}`);
  const random = new SeededRandom(seed);
  const group = new ShardGroup(2, [topic]);
  const held = () => group.shards.map((shard) => shard.stats().arena.heldCounts);
  const before = held();
  const all = Array.from({ length: clients }, (_, index) => group.connect(index % 2, new RetryingClient()));
  for (let step = 0; step < steps; step++) {
    const frame = random.below(5) === 0 ? fetchFrame(random) : produceFrame(random);
    all[random.below(clients)]!.ask(frame, random.below(frame.length));
    if (random.below(3) === 0) group.turn();
  }
  // Stay below the timeout that disconnects clients that hold memory.
  for (let second = 0; second < 12 && !all.every((client) => client.isDone); second++) {
    for (let tenth = 0; tenth < 10; tenth++) {
      for (const client of all) client.sendRest();
      await group.settle();
      group.clock.advance(100);
    }
    for (const shard of group.shards) shard.tick();
  }
  assert.deepEqual(
    [all.filter((client) => !client.isDone).length, all.filter((client) => client.isDestroyed).length],
    [0, 0],
  );
  assert.deepEqual(held(), before);
});
