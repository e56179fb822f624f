/** Logs with every record type in every version, for testing tools that read logs. */
import { writeFileSync } from 'node:fs';
import { writeCoordinatorPrefix, writeMetadataFrame } from '#engine/protocol/record-frame.ts';
import { BatchBuilder, type BatchOptions } from '#engine/protocol/records/batch-builder.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { checksum } from '#native/checksum.ts';
import { readSchema } from '#tools/generate/output.ts';
import type { Message } from '#tools/generate/schema.ts';
import { codecOf, encodeToBytes } from './generated-codec.ts';
import { makeSample, sampleStyles } from './message-samples.ts';

export interface KeyedValue {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
}

/** Writes one batch per record. */
export function writeLog(path: string, records: readonly KeyedValue[], options: BatchOptions = {}): void {
  const first = options.baseOffset ?? 0;
  const batches = records.map(({ key, value }, at) =>
    new BatchBuilder({ ...options, baseOffset: first + at }).append(1_700_000_000_000 + at, key, value).build(checksum),
  );
  writeFileSync(path, Buffer.concat(batches));
}

/** Records of `__cluster_metadata` or `__remote_log_metadata`. */
export async function framedRecords(kind: 'metadata-record' | 'remote-log-record'): Promise<KeyedValue[]> {
  const records: KeyedValue[] = [];
  for (const message of readSchema().messages.filter((each) => each.kind === kind)) {
    for await (const { version, bytes } of samples(message)) {
      const writer = new Writer();
      writeMetadataFrame(writer, message.key!, version);
      records.push({ key: null, value: Buffer.concat([writer.toBytes(), bytes]) });
    }
  }
  return records;
}

/** Records of a coordinator's topic; `source` names its schema. */
export async function coordinatorRecords(source: string): Promise<KeyedValue[]> {
  const messages = readSchema().messages.filter((each) => each.source === source);
  const records: KeyedValue[] = [];
  for (const value of messages.filter(({ kind }) => kind === 'coordinator-value')) {
    const keys: Uint8Array[] = [];
    const key = messages.find((each) => each.kind === 'coordinator-key' && each.key === value.key)!;
    for await (const { bytes } of samples(key)) keys.push(Buffer.concat([prefix(key.key!), bytes]));
    records.push({ key: keys[0]!, value: null });
    let at = 0;
    for await (const { version, bytes } of samples(value)) {
      records.push({ key: keys[at++ % keys.length]!, value: Buffer.concat([prefix(version), bytes]) });
    }
  }
  return records;
}

function prefix(number: number): Uint8Array {
  const writer = new Writer();
  writeCoordinatorPrefix(writer, number);
  return writer.toBytes();
}

async function* samples(message: Message): AsyncGenerator<{ version: number; bytes: Uint8Array }> {
  const codec = await codecOf(message);
  for (let version = message.versions.lowest; version <= message.versions.highest; version++) {
    for (const style of sampleStyles) {
      yield { version, bytes: encodeToBytes(codec, makeSample(message, version, style), version) };
    }
  }
}
