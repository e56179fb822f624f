import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configResourceType } from '#engine/metadata/config/codes.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { CreateTopicsRequest } from '#engine/protocol/generated/create-topics-request.js';
import { freeAccess } from '#engine/security/access.ts';
import type { CheckContext } from '#engine/security/checks/check.ts';
import { checkAlterConfigs } from '#engine/security/checks/cluster.ts';
import { deadLetterError, groupDeadLetterError } from '#engine/security/checks/retry-topics.ts';
import { checkCreateTopics } from '#engine/security/checks/topics.ts';

const naming = (value: string | null) => [{ name: 'errors.deadletterqueue.topic.name', value }];

function denying(denied: string): CheckContext {
  const allows = (operation: string, _resource: string, name: string): boolean => `${operation} ${name}` !== denied;
  return { access: { ...freeAccess, isFree: false, allows }, version: 7 } as unknown as CheckContext;
}

/** Returns the number of entries forwarded to the controller, and the errors. */
function created(value: string | null, denied: string) {
  const request = {
    topics: [{ name: 'retries', configs: naming(value), unknownTaggedFields: [] }],
  } as unknown as CreateTopicsRequest;
  const checked = checkCreateTopics(request, denying(denied));
  assert.ok('request' in checked);
  return [checked.request.topics.length, checked.complete!({}).topics!.map((one) => [one.errorCode, one.errorMessage])];
}

function altered(value: string | null, denied: string, resourceType: number = configResourceType.topic) {
  const resources = [{ resourceType, resourceName: 'retries', configs: naming(value) }];
  const checked = checkAlterConfigs({ resources }, denying(denied));
  assert.ok('request' in checked);
  const responses = checked.complete?.({}).responses ?? [];
  return [checked.request.resources.length, responses.map((one) => [one.errorCode, one.errorMessage])];
}

const passed = [1, []];

test('attaching a dead-letter topic needs Read on the source topic and Write on the dead-letter topic', () => {
  const refused = [0, [[errorCode.TOPIC_AUTHORIZATION_FAILED, deadLetterError]]];
  for (const change of [created, altered]) {
    assert.deepEqual(change('dlq.a', 'Write dlq.b'), passed);
    assert.deepEqual(change('dlq.a', 'Write dlq.a'), refused);
    assert.deepEqual(change('\u0001dlq.a ', 'Write dlq.a'), refused);
    assert.deepEqual(change('dlq.a', 'Read retries'), refused);
    for (const none of ['', null]) assert.deepEqual(change(none, 'Read retries'), passed);
  }
});

test('the dead-letter topic of a share group needs Write on that topic', () => {
  const { group } = configResourceType;
  const refused = [0, [[errorCode.TOPIC_AUTHORIZATION_FAILED, groupDeadLetterError]]];
  for (const name of ['dlq.a', '\u0001dlq.a ']) assert.deepEqual(altered(name, 'Write dlq.a', group), refused);
  for (const name of ['dlq.b', '', null]) assert.deepEqual(altered(name, 'Write dlq.a', group), passed);
});
