import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withKmsKey, withOverrides } from '#engine/buckets/open-address.ts';
import '../../../support/nodes/no-cloud-credentials.ts';

const tier = {
  's3.bucket.name': 'tier',
  's3.endpoint.url': 'http://127.0.0.1:1',
  's3.region': 'eu-west-1',
  'aws.access.key.id': 'id',
  'aws.secret.access.key': 'hush',
};
const properties = new Map(Object.entries(tier).map(([key, value]) => [`rsm.config.storage.${key}`, value]));
const account = { AWS_REGION: 'us-west-2', AWS_ACCESS_KEY_ID: 'other' };

function dropped(address: string, env: Record<string, string>) {
  const left = withOverrides(address, properties, env);
  const keys = Object.keys(tier).filter((key) => !left.properties.has(`rsm.config.storage.${key}`));
  return { keys, notes: left.notes.join('\n') };
}

test('an endpoint from the environment overrides the tiered storage endpoint, and does not get its credentials', () => {
  const { keys, notes } = dropped('s3://tier/backups', { AWS_ENDPOINT_URL: 'http://127.0.0.1:2' });
  assert.deepEqual(keys, Object.keys(tier));
  assert.match(notes, /^s3:\/\/tier\/backups is on http:\/\/127.0.0.1:2 \(AWS_ENDPOINT_URL\)/);
});

test("the environment's region and credentials take precedence for buckets other than the tier's", () => {
  const { keys, notes } = dropped('s3://backups', account);
  assert.deepEqual(keys, ['s3.region', 'aws.access.key.id', 'aws.secret.access.key']);
  assert.match(notes, /with AWS_REGION;.*\n.*with AWS_ACCESS_KEY_ID;/);
});

test("the broker's S3 properties apply unless the environment overrides them for another bucket or endpoint", () => {
  const untouched = { keys: [], notes: '' };
  assert.deepEqual(dropped('s3://tier/backups', { ...account, AWS_ENDPOINT_URL: 'http://127.0.0.1:1/' }), untouched);
  assert.deepEqual(dropped('s3://backups', {}), untouched);
  assert.deepEqual(dropped('/mnt/backups', { AWS_ENDPOINT_URL: 'http://127.0.0.1:2' }), untouched);
});

test('a KMS key from the tiered storage region is not used for a bucket in another region', () => {
  const isKept = (keyId: string) =>
    [...withOverrides('s3://backups', withKmsKey(properties, keyId), account).properties.values()].includes(keyId);
  const keyIds = ['1234abcd', 'arn:aws:kms:eu-west-1:1:key/a', 'arn:aws:kms:us-west-2:1:key/a', 'alias/kafka'];
  assert.deepEqual(keyIds.map(isKept), [false, false, true, true]);
});
