/** Tests tiered storage and encrypted backups in MinIO, with task role credentials from a mock. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { propertiesText, startMillrace } from '../../support/nodes/millrace.ts';
import { MockAws } from '../../support/nodes/mock-aws.ts';
import { startS3Server } from '../../support/nodes/s3-server.ts';
import { TieredTopic, tieredAtOnce } from '../../support/nodes/tiered-topic.ts';

test('tiered storage and encrypted backups work with the credentials of an ECS task role', async (t) => {
  const s3 = await startS3Server(t);
  if (s3 === null) return;
  t.after(() => s3.stop());
  const [aws, bucket] = [await MockAws.start(t), await s3.newBucket()];
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret } = s3.environment();
  aws.taskKeys = { AccessKeyId: id, SecretAccessKey: secret, Token: '' };
  const env = {
    ...aws.environment,
    AWS_ENDPOINT_URL_S3: s3.url,
    AWS_CONTAINER_CREDENTIALS_FULL_URI: `${aws.url}/container`,
  };
  const properties = {
    ...Object.fromEntries(Object.entries(s3.brokerProperties(bucket)).filter(([key]) => !key.includes('.aws.'))),
    'remote.log.storage.system.enable': 'true',
    'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
    'remote.log.manager.task.interval.ms': '100',
    'log.retention.check.interval.ms': '100',
    'log.initial.task.delay.ms': '100',
  };
  const { bootstrap } = await startMillrace({ properties, env }, t);
  await using client = await connect({ bootstrap });
  await using producer = client.producer();
  await client.admin.createTopic({ name: 'orders', partitions: 1, configs: tieredAtOnce });
  // These values span several encryption chunks.
  const values = Array.from({ length: 20 }, () => randomBytes(10_000).toString('hex'));
  await Promise.all(values.map((value) => producer.send({ topic: 'orders', value })));
  const topic = new TieredTopic(client, 'orders', aws.home);
  topic.writtenCount = values.length;
  await topic.untilOnlyRemote();
  assert.deepEqual(aws.issued, ['container-task']);

  Object.assign(process.env, env);
  writeFileSync(join(aws.home, 'key'), randomBytes(32).toString('base64'));
  writeFileSync(join(aws.home, 'server.properties'), propertiesText(properties));
  const place = `s3://${bucket}/backups --key-file ${aws.home}/key --config ${aws.home}/server.properties`;
  const millrace = new InProcessCli(bootstrap);
  assert.match(await millrace.run(`backup create --to ${place}`), /of it from tiered storage/);
  assert.match(await millrace.run(`backup verify --from ${place}`), /is sound/);
  const restored = await millrace.run(`backup restore --from ${place} --topics orders --as again`);
  assert.match(restored, /copied, because the backup is encrypted/);
  assert.equal(await millrace.run('consume again'), `${values.join('\n')}\n`);
});
