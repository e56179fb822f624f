/** Consumers that ask for more than sockets take, and read it later: what they are sent lies in files meanwhile. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readlinkSync } from 'node:fs';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { fetch, produce } from './calls.ts';
import { batchOf, recordsIn, versions } from './messages.ts';
import { TestConnection } from './test-connection.ts';

/** Only what the connection's own shard has is sent from files. */
export const oneShard = { 'num.io.threads': '1' };
export const river = 'river';
/**
 * So few that a response has room for all that is asked for, should the directory be slow and records be read into
 * memory.
 */
export const riverPartitions = 6;
/** Room for eight records: nine that are produced fill one and begin the next. */
export const riverSegments = { 'segment.bytes': '4100000', 'file.delete.delay.ms': '0' };
const recordBytes = 500_000;
const perSegment = 8;

interface TestLife {
  after(run: () => void): void;
}

function valueAt(partition: number, n: number): Buffer {
  return Buffer.alloc(recordBytes, `${partition}/${n} `);
}

/** A log directory uses no sendfile before it has responded fast for a while. */
async function warmUp(producer: TestConnection): Promise<void> {
  const topic = { name: 'warm-up', numPartitions: -1, replicationFactor: -1, configs: [] };
  const assignments = [{ partitionIndex: 0, brokerIds: [1] }];
  const request = { topics: [{ ...topic, assignments }], timeoutMs: 30_000, validateOnly: false };
  await producer.call(19, versions.createTopics, request);
  for (let n = 0; n < 200; n++) {
    await produce(producer, [{ topic: topic.name, partition: 0, records: batchOf([Buffer.from('x')]) }]);
  }
}

/** Nine records for each partition, all of one key. `afterFirst` happens when each partition has one. */
export async function fillRiver(
  t: TestLife,
  port: number,
  afterFirst: () => Promise<void> = async () => {},
): Promise<TestConnection> {
  const producer = await TestConnection.connect(port);
  t.after(() => producer.close());
  await warmUp(producer);
  for (let n = 0; n <= perSegment; n++) {
    if (n === 1) await afterFirst();
    for (let partition = 0; partition < riverPartitions; partition++) {
      const records = new BatchBuilder({})
        .append(Date.now(), Buffer.from('key'), valueAt(partition, n))
        .build(checksum);
      const { responses } = await produce(producer, [{ topic: river, partition, records }]);
      assert.equal(responses[0]!.partitionResponses[0]!.errorCode, 0);
    }
  }
  return producer;
}

export interface SlowReader {
  /** Takes what was asked for, and returns it. */
  read(): Promise<FetchResponse>;
}

/** Asks for the first segments of all partitions, and takes no more yet than the beginning: it says how much there is. */
export async function readSlowly(t: TestLife, port: number): Promise<SlowReader> {
  const reader = await TestConnection.connect(port);
  t.after(() => reader.close());
  const begun = once(reader.socket, 'pause');
  reader.socket.once('data', () => reader.socket.pause());
  const offsets = new Map(Array.from({ length: riverPartitions }, (_, partition) => [partition, 0]));
  const response = fetch(reader, river, offsets, { partitionMaxBytes: 4 << 20 });
  // Whoever waits for it hears of it.
  response.catch(() => {});
  await begun;
  return {
    read() {
      reader.socket.resume();
      return response;
    },
  };
}

/** Whether these are the records of the first segments, all of them and unharmed. */
export function assertFirstSegments({ responses }: FetchResponse): void {
  assert.equal(responses[0]!.partitions.length, riverPartitions);
  for (const { partitionIndex, records } of responses[0]!.partitions) {
    const values = recordsIn(records!).map(({ value }) => value);
    assert.equal(values.length, perSegment);
    for (const [n, value] of values.entries()) {
      assert.ok(value.equals(valueAt(partitionIndex, n)), `${partitionIndex}/${n}`);
    }
  }
}

/** Segments that the process has open although they have no name any more. */
export function namelessSegments(pid: number): number {
  const links = readdirSync(`/proc/${pid}/fd`).map((fd) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${fd}`);
    } catch {
      return '';
    }
  });
  return links.filter((link) => /\.log(\.deleted)? \(deleted\)$/.test(link)).length;
}
