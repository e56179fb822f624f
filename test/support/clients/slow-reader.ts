/** Consumers that fetch more than the socket buffers hold and read it later, so the unsent data stays in the files. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readlinkSync } from 'node:fs';
import type { FetchResponse } from '#engine/protocol/generated/fetch-response.js';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { fetch, produce } from './calls.ts';
import { batchOf, recordsIn, versions } from './messages.ts';
import { TestConnection } from './test-connection.ts';

/** sendfile is only used for partitions on the connection's own shard. */
export const oneShard = { 'num.io.threads': '1' };
export const river = 'river';
/** Few enough that everything fits in one response, even if a slow directory forces the records into memory. */
export const riverPartitions = 6;
/** A segment holds eight records, so the ninth rolls a new one. */
export const riverSegments = { 'segment.bytes': '4100000', 'file.delete.delay.ms': '0' };
const recordBytes = 500_000;
const perSegment = 8;

interface CleanupScope {
  after(run: () => void): void;
}

function valueAt(partition: number, n: number): Buffer {
  return Buffer.alloc(recordBytes, `${partition}/${n} `);
}

/** A log directory only uses sendfile after it has been fast for a while. */
async function warmUp(producer: TestConnection): Promise<void> {
  const topic = { name: 'warm-up', numPartitions: -1, replicationFactor: -1, configs: [] };
  const assignments = [{ partitionIndex: 0, brokerIds: [1] }];
  const request = { topics: [{ ...topic, assignments }], timeoutMs: 30_000, validateOnly: false };
  await producer.call(19, versions.createTopics, request);
  for (let n = 0; n < 200; n++) {
    await produce(producer, [{ topic: topic.name, partition: 0, records: batchOf([Buffer.from('x')]) }]);
  }
}

/** Produces nine records with the same key to each partition. `afterFirst` runs once each partition has one. */
export async function fillLargeTopic(
  t: CleanupScope,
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
  /** Reads the rest of the response and returns it. */
  read(): Promise<FetchResponse>;
}

/** Fetches the first segment of every partition, but reads only the start of the response, which fixes its size. */
export async function readSlowly(t: CleanupScope, port: number): Promise<SlowReader> {
  const reader = await TestConnection.connect(port);
  t.after(() => reader.close());
  const begun = once(reader.socket, 'pause');
  reader.socket.once('data', () => reader.socket.pause());
  const offsets = new Map(Array.from({ length: riverPartitions }, (_, partition) => [partition, 0]));
  const response = fetch(reader, river, offsets, { partitionMaxBytes: 4 << 20 });
  // The caller of `read` receives any error.
  response.catch(() => {});
  await begun;
  return {
    read() {
      reader.socket.resume();
      return response;
    },
  };
}

/** Asserts that the response contains all records of the first segments, intact. */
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

/** Counts the deleted segments that the process still has open. */
export function unlinkedSegments(pid: number): number {
  const links = readdirSync(`/proc/${pid}/fd`).map((fd) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${fd}`);
    } catch {
      return '';
    }
  });
  return links.filter((link) => /\.log(\.deleted)? \(deleted\)$/.test(link)).length;
}
