/** A real S3 server for tests: MinIO, on loopback. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { StoreError } from '#engine/base/object-store.ts';
import { S3Client } from '#engine/buckets/s3/s3-client.ts';
import { s3Options } from '#engine/buckets/s3/s3-settings.ts';
import { BucketSettings } from '#engine/buckets/store-settings.ts';
import { findProgram } from './find-program.ts';
import { freePort } from './free-port.ts';
import { noCloudCredentials } from './no-cloud-credentials.ts';
import { type Skippable, skipForWant } from './skip.ts';
import { makeTempDir, removeTempDir } from './temp-dir.ts';

const installed = resolve(import.meta.dirname, '../../../.cache/minio/bin/minio');
const [user, password] = ['millrace-test', 'millrace-test-secret'];
const startTimeoutMs = 120_000;

export interface S3Server {
  readonly url: string;
  /** For commands and `openAddress`. `url` may be that of a proxy. */
  environment(url?: string): Record<string, string>;
  /** Broker properties for tiering into the bucket, except for `remote.log.storage.system.enable`. */
  brokerProperties(bucket: string, url?: string): Record<string, string>;
  /** Creates an empty bucket and returns its name. */
  newBucket(): Promise<string>;
  stop(): Promise<void>;
}

/** Null if the test is skipped. A start costs about one second of CPU time, so the tests of a file share one server. */
export async function startS3Server(t: Skippable): Promise<S3Server | null> {
  const program = existsSync(installed) ? installed : findProgram('minio');
  if (program === null) return skipForWant(t, 'minio') || null;
  const directory = makeTempDir('millrace-s3-');
  const address = `127.0.0.1:${await freePort()}`;
  const own = `http://${address}`;
  const env = { HOME: directory, MINIO_ROOT_USER: user, MINIO_ROOT_PASSWORD: password, MINIO_DOMAIN: 's3.test' };
  const quiet = { MINIO_BROWSER: 'off', MINIO_UPDATE: 'off', MINIO_CI_CD: 'on' };
  const args = ['server', '--quiet', '--address', address, join(directory, 'data')];
  const child = spawn(program, args, {
    env: { ...noCloudCredentials, ...env, ...quiet },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  child.stderr.on('data', (text) => (log = `${log}${text}`.slice(-4000)));
  const ended = once(child, 'close');
  const kill = () => void child.kill('SIGKILL');
  process.on('exit', kill);
  let bucketCount = 0;
  const server: S3Server = {
    url: own,
    environment: (url = own) => ({
      AWS_ENDPOINT_URL: url,
      AWS_ENDPOINT_URL_S3: url,
      AWS_ACCESS_KEY_ID: user,
      AWS_SECRET_ACCESS_KEY: password,
    }),
    brokerProperties: (bucket, url = own) => ({
      'remote.log.storage.manager.class.name': 'io.aiven.kafka.tieredstorage.RemoteStorageManager',
      'rsm.config.chunk.size': '4194304',
      'rsm.config.storage.backend.class': 'io.aiven.kafka.tieredstorage.storage.s3.S3Storage',
      'rsm.config.storage.s3.bucket.name': bucket,
      'rsm.config.storage.s3.region': 'us-east-1',
      'rsm.config.storage.s3.endpoint.url': url,
      'rsm.config.storage.aws.access.key.id': user,
      'rsm.config.storage.aws.secret.access.key': password,
    }),
    async newBucket() {
      const bucket = `bucket-${++bucketCount}`;
      const client = new S3Client(await s3Options(bucket, new BucketSettings(new Map(), ''), server.environment()));
      await client.call({ what: `Making ${bucket}`, method: 'PUT', key: '', expects: [409] }, undefined);
      client.close();
      return bucket;
    },
    async stop() {
      process.off('exit', kill);
      kill();
      await ended;
      removeTempDir(directory);
    },
  };
  for (const deadlineMs = Date.now() + startTimeoutMs; ; ) {
    try {
      await server.newBucket();
      return server;
    } catch (error) {
      if (error instanceof StoreError && child.exitCode === null && Date.now() < deadlineMs) continue;
      await server.stop();
      throw new Error(`MinIO did not start: ${log}`, { cause: error });
    }
  }
}
