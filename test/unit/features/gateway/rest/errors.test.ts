import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KafkaError, NoResponse } from '#client/errors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { HttpError } from '#features/common/http-error.ts';
import { object, readValue, text } from '#features/gateway/http/shapes.ts';
import { bytesOfBase64 } from '#features/gateway/rest/embedded.ts';
import { errorOf, errorOfV3 } from '#features/gateway/rest/errors.ts';

test("cluster errors map to the REST proxy's error codes", () => {
  const codeOf = (code: number) => errorOf(new KafkaError(code, 'a topic'))?.code;
  assert.equal(codeOf(errorCode.MESSAGE_TOO_LARGE), 413);
  assert.equal(codeOf(errorCode.THROTTLING_QUOTA_EXCEEDED), 42901);
  assert.equal(codeOf(errorCode.TOPIC_AUTHORIZATION_FAILED), 40301);
  assert.equal(codeOf(errorCode.NOT_LEADER_OR_FOLLOWER), 50003);
  assert.equal(codeOf(errorCode.INVALID_TOPIC_EXCEPTION), 40002);
  assert.equal(errorOf(new NoResponse('timeout', 'late'))?.code, 50003);
  assert.equal(errorOf(new Error('a mistake of ours')), undefined);
});

test('v3 treats a missing field like a field of the wrong type', () => {
  for (const body of [{}, { name: 5 }]) {
    assert.throws(
      () => readValue(object({ name: text }), body, 'the body'),
      (error: HttpError) => (errorOfV3(error) ?? error).code === 400,
    );
  }
});

test('a string is accepted as base64 only if it decodes losslessly', () => {
  const decoded = (given: string) => Buffer.from(bytesOfBase64(given)).toString();
  for (const given of ['aGk=', 'aGk', ' aG\nk= ', '']) assert.equal(decoded(given), given === '' ? '' : 'hi');
  assert.deepEqual(bytesOfBase64('-_8='), bytesOfBase64('+/8='));
  for (const given of ['hello', 'hi', 'a b!', 'aGk==', 'ä', 5, null, ['aGk=']])
    assert.throws(() => bytesOfBase64(given), { code: 400 }, String(given));
});
