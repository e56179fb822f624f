// Reads the config keys of Aiven's S3Storage, falling back to AWS's environment variables.

import { type BucketSettings, StoreSettingsError } from '../store-settings.ts';
import { credentialSource } from './credential-chain.ts';
import type { Variables } from './credentials.ts';
import { loadProfile } from './profile.ts';
import type { S3Options } from './s3-client.ts';

const defaultPartBytes = 8 << 20;
const defaultSilenceMs = 15_000;
const defaultRetryForMs = 30_000;
/** The cap on durations. Node's timers overflow after 24 days. */
const dayMs = 86_400_000;

function urlOf(text: string, name: string): URL {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/.test(url.protocol) && url.username + url.password + url.search === '') return url;
  throw new StoreSettingsError(`${name} must be like https://host:port, without a user or a query`);
}

function awsUrl(region: string): URL {
  return new URL(`https://s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`);
}

/** A broker's properties without an endpoint mean AWS, so a profile must not redirect their bucket or their keys. */
function isFromProperties(bucket: string, storage: BucketSettings): boolean {
  const hasKeys = ['aws.access.key.id', 'aws.credentials.file'].some((key) => storage.text(key) !== undefined);
  return hasKeys || storage.text('s3.bucket.name') === bucket;
}

async function endpointIn(env: Variables, ignoresProfile: boolean): Promise<URL | null> {
  const found = ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'].find((each) => env[each]);
  if (found !== undefined) return urlOf(env[found]!, found);
  if (ignoresProfile) return null;
  const { name, s3Endpoint } = await loadProfile(env);
  return s3Endpoint === undefined ? null : urlOf(s3Endpoint, `endpoint_url of the profile ${name}`);
}

/** Sends no request. Throws StoreSettingsError, or StoreError for a file of credentials. */
export async function s3Options(bucket: string, storage: BucketSettings, env: Variables): Promise<S3Options> {
  if (!/^\w[\w.-]{1,254}$/.test(bucket))
    throw new StoreSettingsError(`${JSON.stringify(bucket)} is not a valid bucket name`);
  const region =
    storage.text('s3.region') ??
    (env.AWS_REGION || env.AWS_DEFAULT_REGION || (await loadProfile(env)).entries.get('region') || 'us-east-1');
  if (!/^[\w-]{1,63}$/.test(region))
    throw new StoreSettingsError(`${JSON.stringify(region)} is not a valid region name`);
  const url = storage.text('s3.endpoint.url');
  const own =
    url === undefined
      ? await endpointIn(env, isFromProperties(bucket, storage))
      : urlOf(url, storage.nameOf('s3.endpoint.url'));
  const storageClass = storage.text('s3.storage.class') ?? 'STANDARD';
  if (!/^[A-Z_]+$/.test(storageClass)) throw storage.error('s3.storage.class', `cannot be ${storageClass}`);
  const kmsKeyId = storage.text('s3.sse.kms.key.id') ?? null;
  if (kmsKeyId !== null && !/^[\w:/-]{1,2048}$/.test(kmsKeyId)) {
    throw storage.error('s3.sse.kms.key.id', 'must be the id, the alias or the ARN of a key');
  }
  const time = (key: string, otherwiseMs: number) => Math.min(storage.number(key, 1, 2 ** 63) ?? otherwiseMs, dayMs);
  const retryForMs = time('s3.api.call.timeout', defaultRetryForMs);
  return {
    bucket,
    region,
    endpoint: own ?? awsUrl(region),
    // A bucket name with a dot does not match AWS's wildcard certificate.
    isPathStyle: storage.flag('s3.path.style.access.enabled') ?? (own !== null || !/^[a-z\d-]+$/.test(bucket)),
    credentials: await credentialSource(storage, env, region),
    checksCertificate: storage.flag('aws.certificate.check.enabled') ?? true,
    sendsMd5: storage.flag('s3.legacy.md5.plugin.enabled') ?? false,
    storageClass: storageClass === 'STANDARD' ? null : storageClass,
    kmsKeyId,
    partBytes: storage.number('s3.multipart.upload.part.size', 5 << 20, 2 ** 31 - 1) ?? defaultPartBytes,
    silenceMs: Math.min(time('s3.api.call.attempt.timeout', defaultSilenceMs), retryForMs),
    retryForMs,
  };
}
