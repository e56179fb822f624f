/** AWS's credential provider against a mock on loopback. The metadata service stays disabled throughout. */

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { openAddress } from '#engine/buckets/open-address.ts';
import { fromAwsProvider } from '#engine/buckets/s3/aws-provider.ts';
import { MockAws } from '../../../support/nodes/mock-aws.ts';
import { until } from '../../../support/nodes/until.ts';

/** The provider reads the process's environment variables. */
async function world(t: TestContext) {
  const aws = await MockAws.start(t);
  const before = { ...process.env };
  t.after(() => {
    for (const name of Object.keys(process.env)) if (!(name in before)) delete process.env[name];
    Object.assign(process.env, before);
  });
  const set = (variables: Record<string, string>): void => void Object.assign(process.env, variables);
  set(aws.environment);
  const write = (name: string, content: string): string => {
    const path = join(aws.home, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
    return path;
  };
  const signer = async (provider?: string): Promise<string | undefined> => {
    const properties = new Map(provider ? [['rsm.config.storage.aws.credentials.provider.class', provider]] : []);
    const store = await openAddress('s3://bucket', properties);
    await store.list('', null).finally(() => store.close());
    return aws.signers.at(-1);
  };
  return { aws, set, write, signer };
}

test('credential sources have the same precedence as in the AWS SDK for Java', async (t) => {
  const { aws, set, write, signer } = await world(t);
  write('config', '[default]\nregion = eu-north-1\n');
  set({ AWS_CONTAINER_CREDENTIALS_FULL_URI: `${aws.url}/container` });
  assert.equal(await signer(), 'container-task token');
  set({ AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: write('pod', 'pod') });
  assert.equal(await signer(), 'container-pod token');
  const keys = write('keys.json', JSON.stringify({ Version: 1, AccessKeyId: 'process', SecretAccessKey: 'hush' }));
  write('config', `[default]\r\ncredential_process = cat ${keys}\r\n`);
  assert.equal(await signer(), 'process undefined');
  assert.equal(await signer('ContainerCredentialsProvider'), 'container-pod token');
  set({ AWS_WEB_IDENTITY_TOKEN_FILE: write('token', 'a\n'), AWS_ROLE_ARN: 'arn:aws:iam::1:role/kafka' });
  assert.equal(await signer(), 'web-a token');
  await assert.rejects(signer('ContainerCredentialsProvider'), /unset AWS_ROLE_ARN/);
  set({ AWS_ACCESS_KEY_ID: 'static', AWS_SECRET_ACCESS_KEY: 'hush' });
  assert.equal(await signer(), 'static undefined');
  assert.equal(await signer('WebIdentityTokenFileCredentialsProvider'), 'web-a token');
});

test('profiles assume a role using static keys or an instance role (IMDSv2), or use an SSO session', async (t) => {
  const { set, write, signer } = await world(t);
  const role = 'role_arn = arn:aws:iam::1:role/kafka';
  write('.aws/credentials', '[base]\naws_access_key_id = base\naws_secret_access_key = hush\n');
  write(
    'config',
    `[profile chained]\n${role}\nsource_profile = base\n[profile ec2]\n${role}\ncredential_source = Ec2InstanceMetadata
[profile sso]\nsso_session = work\nsso_account_id = 1\nsso_role_name = kafka
[sso-session work]\nsso_region = eu-north-1\nsso_start_url = ${process.env.AWS_ENDPOINT_URL}/start\n`,
  );
  const signerOf = (profile: string) => {
    set({ AWS_PROFILE: profile });
    return signer();
  };
  assert.equal(await signerOf('chained'), 'role-of-base token');
  assert.equal(await signerOf('ec2'), 'role-of-instance-session token');
  await assert.rejects(signerOf('sso'), { reason: 'forbidden', message: /aws sso login/ });
  const session = { accessToken: 'ada', expiresAt: new Date(Date.now() + 3_600_000) };
  write(`.aws/sso/cache/${hash('sha1', 'work')}.json`, JSON.stringify(session));
  assert.equal(await signerOf('sso'), 'sso-ada token');
  write(
    '.aws/credentials',
    `[both]\naws_access_key_id = own\naws_secret_access_key = hush\n${role}\nsource_profile = both\n`,
  );
  assert.equal(await signerOf('both'), 'role-of-own token');
  await assert.rejects(signerOf('typo'), { name: 'StoreSettingsError', message: /profile typo .* is neither in/ });
});

test('credentials are cached, renewed before they expire, and survive a provider outage', async (t) => {
  const { aws, set, write } = await world(t);
  const startMs = Date.now();
  let nowMs = startMs;
  aws.nowMs = () => nowMs;
  set({ AWS_WEB_IDENTITY_TOKEN_FILE: write('token', ''), AWS_ROLE_ARN: 'arn:aws:iam::1:role/kafka' });
  const source = fromAwsProvider('role', 'us-east-1', () => nowMs);
  const idAt = async (minutes: number, token: string, hasExpired = false) => {
    nowMs = startMs + minutes * 60_000;
    write('token', `${token}\n`);
    return (await Promise.all([source(hasExpired), source()]))[0].accessKeyId;
  };
  // No request waits for a renewal while the old credentials are valid.
  assert.deepEqual([await idAt(0, 'a'), await idAt(29, 'b'), await idAt(31, 'b')], ['web-a', 'web-a', 'web-a']);
  await until(async () => (await source()).accessKeyId === 'web-b');
  assert.equal(await idAt(70, 'bad'), 'web-b');
  assert.equal((await source(true)).accessKeyId, 'web-b');
  await assert.rejects(idAt(92, 'bad'), { reason: 'forbidden', message: /400 InvalidIdentityToken/ });
  assert.deepEqual([await idAt(93, 'c'), await idAt(94, 'd', true)], ['web-c', 'web-d']);
  assert.deepEqual(aws.issued, ['web-a', 'web-b', 'web-bad', 'web-bad', 'web-c', 'web-d']);
});

test('without credentials, the error says what was tried and what to do', async (t) => {
  const { aws, set, write, signer } = await world(t);
  await assert.rejects(signer(), { name: 'StoreSettingsError', message: /no credentials for S3: .*IAM role/ });
  const message = /^There are no credentials for S3 \(EC2 Instance Metadata Service access disabled\): .*IAM role/;
  await assert.rejects(fromAwsProvider('role', 'us-east-1')(), { reason: 'forbidden', message });
  write('config', '[default]\ncredential_process = cat absent.json\n');
  await assert.rejects(signer(), { reason: 'forbidden', message: /absent.json/ });
  write('config', '');
  set({ AWS_CONTAINER_CREDENTIALS_FULL_URI: `${aws.url}/wrong` });
  await assert.rejects(signer(), {
    reason: 'forbidden',
    message: /endpoint in AWS_CONTAINER_CREDENTIALS.* returned none/,
  });
  assert.deepEqual(aws.signers, []);
});
