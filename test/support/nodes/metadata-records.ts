import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { batchBaseOffset, batchIsControl, batchSizeBytes } from '#engine/protocol/records/batch-view.ts';
import { loadMetadataRecordCodec } from '#engine/quorum/metadata-record-codec.ts';
import { replayMetadataBatch } from '#engine/quorum/raft-records.ts';

export interface ReadRecord {
  readonly offset: number;
  readonly apiKey: number;
  readonly version: number;
  readonly message: Record<string, unknown>;
}

/** Reads the metadata log of a Millrace or Apache Kafka node, which may be running. */
export async function readMetadataRecords(logDirectory: string): Promise<ReadRecord[]> {
  const codec = await loadMetadataRecordCodec();
  const directory = join(logDirectory, '__cluster_metadata-0');
  const records: ReadRecord[] = [];
  for (const name of readdirSync(directory).sort()) {
    if (!name.endsWith('.log')) continue;
    const bytes = readFileSync(join(directory, name));
    for (let at = 0; at + 61 <= bytes.length; ) {
      const size = batchSizeBytes(bytes, at);
      // The rest is preallocated space, or a partially written batch.
      if (batchBaseOffset(bytes, at) < 0 || size <= 61 || at + size > bytes.length) break;
      const base = batchBaseOffset(bytes, at);
      if (!batchIsControl(bytes, at)) {
        replayMetadataBatch(codec, bytes, at, ({ apiKey, version, message }, delta) =>
          records.push({ offset: base + delta, apiKey, version, message: message as Record<string, unknown> }),
        );
      }
      at += size;
    }
  }
  return records;
}
