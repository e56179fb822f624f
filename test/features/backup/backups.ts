/** Takes backups in this process, and reads their contents. */
import assert from 'node:assert/strict';
import type { Client } from '#client/client.ts';
import { type ConsumerRecord, readRecords } from '#client/read-records.ts';
import { readAll } from '#engine/base/object-store.ts';
import { TransactionIndex } from '#engine/log/indexes/transaction-index.ts';
import { type CreateOptions, createBackup } from '#features/backup/create.ts';
import { BackupDestination, storedSegment } from '#features/backup/format/destination.ts';
import type { Manifest, PartitionEntry } from '#features/backup/format/manifest.ts';
import { Verifier } from '#features/backup/verify.ts';
import { MemoryBucket } from '../../support/worlds/memory-bucket.ts';

export interface ReadPartition {
  readonly entry: PartitionEntry;
  readonly bytes: Buffer;
  /** The records that a read_committed consumer gets after a restore. */
  readonly committed: readonly ConsumerRecord[];
}

export async function readPartitions(
  place: BackupDestination,
  manifest: Manifest,
  name: string,
): Promise<ReadPartition[]> {
  const topic = manifest.topics.find((each) => each.name === name)!;
  const all: ReadPartition[] = [];
  for (const entry of await place.partitions(topic)) {
    const logs: Uint8Array[] = [];
    const aborts = new TransactionIndex();
    const indexes: Uint8Array[] = [];
    for (const segment of entry.segments) {
      const stored = storedSegment(topic, entry.partition, segment);
      logs.push(await readAll(place.segments.fetch(stored, { startBytes: 0 }), 2 ** 30, name));
      indexes.push((await place.segments.fetchIndex(stored, 'transaction')) ?? new Uint8Array(0));
    }
    aborts.table.adopt(Buffer.concat(indexes));
    const aborted = [
      ...Array.from({ length: aborts.table.count }, (_, at) => aborts.at(at)),
      ...entry.openTransactions,
    ];
    const list = aborted.map((each) => {
      return { producerId: BigInt(each.producerId), firstOffset: BigInt(each.firstOffset), unknownTaggedFields: [] };
    });
    const bytes = Buffer.concat(logs);
    const { records } = readRecords({ topic: name, partition: entry.partition }, bytes, entry.startOffset, list);
    all.push({ entry, bytes, committed: records });
  }
  return all;
}

export const textOf = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString();

/** Backs up a cluster to an in-memory bucket, using small segments. */
export class Backups {
  readonly bucket = new MemoryBucket();
  readonly place: BackupDestination;
  readonly notes: string[] = [];
  private readonly client: Client;
  private readonly topics: readonly string[] | null;

  constructor(client: Client, topics: readonly string[] | null, key: Uint8Array | null = null) {
    this.place = new BackupDestination(this.bucket, key);
    this.client = client;
    this.topics = topics;
  }

  /** Creates a backup and verifies it. */
  async create(options: Partial<CreateOptions> = {}): Promise<Manifest> {
    const { manifest } = await createBackup(this.client, this.place, {
      topics: this.topics,
      isFull: false,
      segmentBytes: 20_000,
      parallel: 1,
      tier: null,
      bytesPerSecond: Number.POSITIVE_INFINITY,
      signal: new AbortController().signal,
      note: (text) => this.notes.push(text),
      progress: () => {},
      ...options,
    });
    assert.deepEqual(await this.faults(manifest), []);
    return manifest;
  }

  /** The backup pauses at its first segment until `meanwhile` is done. */
  async createWhile(meanwhile: () => Promise<unknown>): Promise<Manifest> {
    let happening: Promise<unknown> | undefined;
    this.bucket.fault = async (call, key) => {
      if (call !== 'put' || !key.endsWith('.log')) return null;
      happening ??= meanwhile();
      await happening;
      return null;
    };
    const manifest = await this.create();
    assert.ok(happening !== undefined);
    return manifest;
  }

  async faults({ id }: Manifest): Promise<readonly string[]> {
    return (await new Verifier(this.place, () => {}).verify(id)).faults;
  }

  async read(manifest: Manifest, topic = this.topics![0]!): Promise<ReadPartition> {
    return (await readPartitions(this.place, manifest, topic))[0]!;
  }
}

/** Produces 1 kB records to partition 0, about four per batch, with keys counting up from `from`. */
export async function fill(client: Client, topic: string, count: number, label = 'a', from = 0): Promise<void> {
  await using producer = client.producer({ batchBytes: 4500 });
  const record = (at: number) => ({ topic, partition: 0, key: String(from + at), value: label.padEnd(1000, '.') });
  await Promise.all(Array.from({ length: count }, (_, at) => producer.send(record(at))));
}
