import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { type CompressionCodec, compressionCodec } from '#engine/base/codec.ts';
import { assignOffsets } from '#engine/log/validation/assign-offsets.ts';
import { applyCompleted, completeBatch } from '#engine/log/validation/complete-batch.ts';
import { validateSmallInflated } from '#engine/log/validation/inflate-batch.ts';
import { validateBatch } from '#engine/log/validation/validate-batch.ts';
import { type ValidationConfig, ValidationResult } from '#engine/log/validation/validation-types.ts';
import type { PartitionProduceResponse } from '#engine/protocol/generated/produce-response.js';
import * as view from '#engine/protocol/records/batch-view.ts';
import { splitBatches } from '#engine/protocol/records/split-batches.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { startApacheKafka } from '../../../../support/apache/apache-broker.ts';
import { requireKafkaClasses } from '../../../../support/apache/apache-kafka.ts';
import { createTopic, NodeClient } from '../../../../support/clients/calls.ts';
import { TestConnection } from '../../../../support/clients/test-connection.ts';
import { type HostileTopic, hostileCases, hostileTopics } from '../../../../support/samples/hostile-batches.ts';
import { validationConfig } from '../../../../support/samples/validation-config.ts';

const configs: Readonly<Record<HostileTopic, ValidationConfig>> = {
  plain: validationConfig(),
  compacted: validationConfig({ isCompacted: true }),
  'append-time': validationConfig({ isLogAppendTime: true }),
  small: validationConfig({ maxMessageBytes: 500 }),
  segment: validationConfig({ maxMessageBytes: 3_000_000, segmentBytes: 1_048_576 }),
  before: validationConfig({ timestampBeforeMaxMs: 40_000 }),
  gzipped: validationConfig({ targetCodec: compressionCodec.gzip }),
  uncompressed: validationConfig({ targetCodec: compressionCodec.none }),
};

const out = new ValidationResult();

/** Runs all validation steps of a produce, and returns the bytes to append. */
async function validate(bytes: Uint8Array, topic: HostileTopic, nowMs: number): Promise<Uint8Array> {
  const config = configs[topic];
  // As in an arena, other data follows the batch.
  const place = new Uint8Array(bytes.length + 1_000_000);
  place.set(bytes, 7);
  let status = validateBatch(place, 7, bytes.length, config, checksum, nowMs, out);
  if (status === 'needs-inflate') status = validateSmallInflated(place, 7, config, compression, nowMs, out);
  const batch = place.slice(7, 7 + out.batchBytes);
  if (status === 'ok' || status === 'rejected') return batch;
  const completed = await completeBatch(batch, config, nowMs, checksum, compression);
  applyCompleted(completed, out);
  return completed.replacement ?? batch;
}

describe('each hostile batch gets the expected response', () => {
  const nowMs = Date.now();
  for (const { name, topic, bytes, ours, recordErrors } of hostileCases(nowMs)) {
    test(name, async () => {
      const appended = await validate(bytes, topic, nowMs);
      assert.equal(out.errorCode, ours, out.reason);
      assert.equal(out.status, ours === 0 ? 'ok' : 'rejected');
      assert.deepEqual(
        out.recordErrors.map((error) => error.batchIndex),
        recordErrors,
      );
      if (recordErrors.length > 0) assert.notEqual(out.errorMessage, null);
      if (ours !== 0) return;
      assignOffsets(appended, 0, 77, 3, out, configs[topic], checksum);
      assert(view.isIntactBatch(appended, 0, appended.length, checksum));
      assert.equal(view.batchBaseOffset(appended, 0), 77);
    });
  }
});

test('Apache Kafka responds the same way, and stores the same bytes', async (t) => {
  if (!requireKafkaClasses(t)) return;
  const kafka = await startApacheKafka();
  t.after(() => kafka.kill());
  const client = await TestConnection.connect(kafka.port);
  for (const [name, configs] of Object.entries(hostileTopics))
    await createTopic(kafka.port, name, 1, { configs: configs });
  // Read the clock after Kafka has started. That can take a minute, which would make the batches too old.
  const nowMs = Date.now();
  const cases = hostileCases(nowMs);
  const responses: PartitionProduceResponse[] = [];
  for (const { topic, bytes } of cases) responses.push(await produceWhenReady(client, topic, bytes));
  client.close();
  for (const [index, { name, apache, recordErrors }] of cases.entries()) {
    const response = responses[index];
    assert.equal(response.errorCode, apache, `${name}: ${response.errorMessage}`);
    assert.deepEqual(
      response.recordErrors.map((error) => error.batchIndex),
      recordErrors,
      name,
    );
  }
  for (const [index, { name, topic, bytes, apache, ours }] of cases.entries()) {
    if (apache !== 0 || ours !== 0) continue;
    const baseOffset = Number(responses[index].baseOffset);
    const logAppendTimeMs = Number(responses[index].logAppendTimeMs);
    const stored = storedBatch(kafka.logDirectory, topic, baseOffset);
    const appended = await validate(bytes, topic, logAppendTimeMs < 0 ? nowMs : logAppendTimeMs);
    assignOffsets(appended, 0, baseOffset, 0, out, configs[topic], checksum);
    assert.equal(comparable(appended), comparable(stored), name);
  }
});

/** A new topic may not have a leader yet. */
async function produceWhenReady(
  client: TestConnection,
  topic: string,
  bytes: Uint8Array,
): Promise<PartitionProduceResponse> {
  for (let tries = 0; ; tries++) {
    const response = await new NodeClient(client).produce(topic, 0, bytes);
    const isUnready = response.errorCode === 3 || response.errorCode === 6;
    if (!isUnready || tries === 100) return response;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

function storedBatch(logDirectory: string, topic: string, baseOffset: number): Uint8Array {
  const segment = readFileSync(join(logDirectory, `${topic}-0`, '00000000000000000000.log'));
  const batch = splitBatches(segment).find((one) => view.batchBaseOffset(one, 0) === baseOffset);
  assert(batch !== undefined, `${topic}: no batch at ${baseOffset}`);
  return batch;
}

/**
 * Returns the batch in hex. Recompressed batches are decompressed first, because their bytes depend on the compressor.
 */
function comparable(batch: Uint8Array): string {
  const codec = view.batchCodec(batch, 0) as CompressionCodec;
  if (codec === compressionCodec.none) return Buffer.from(batch).toString('hex');
  const header = batch.slice(0, 61);
  header.fill(0, 8, 12);
  header.fill(0, 17, 21);
  const records = compression.decompress(codec, batch.subarray(61), 10_000_000);
  return `${Buffer.from(header).toString('hex')} ${Buffer.from(records).toString('hex')}`;
}
