import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compressionCodec } from '#engine/base/codec.ts';
import { completeBatch } from '#engine/log/validation/complete-batch.ts';
import type { ValidationConfig } from '#engine/log/validation/validation-types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { validationConfig } from '../../../../support/samples/validation-config.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';

test('max.message.bytes and segment.bytes also limit a batch that grows when it is recompressed', async () => {
  const complete = (limits: Partial<ValidationConfig>) => {
    const config = validationConfig({ targetCodec: compressionCodec.gzip, ...limits });
    return completeBatch(testBatch(), config, 1_000_000, checksum, compression);
  };
  const grownBytes = (await complete({})).replacement!.length;
  assert.ok(grownBytes > testBatch().length);
  assert.equal((await complete({ maxMessageBytes: grownBytes, segmentBytes: grownBytes })).status, 'ok');
  assert.equal((await complete({ maxMessageBytes: grownBytes - 1 })).errorCode, errorCode.MESSAGE_TOO_LARGE);
  assert.equal((await complete({ segmentBytes: grownBytes - 1 })).errorCode, errorCode.RECORD_LIST_TOO_LARGE);
});
