import type { ObjectStore } from '../base/object-store.ts';
import { DirectoryStore } from './directory-store.ts';
import type { Variables } from './s3/credentials.ts';
import { S3Client } from './s3/s3-client.ts';
import { s3Options } from './s3/s3-settings.ts';
import { S3Store } from './s3/s3-store.ts';
import { BucketSettings, StoreSettingsError } from './store-settings.ts';

/** A command has Node's four threads for files to itself. */
const writeCount = 4;

/**
 * The store at `s3://bucket/prefix` or in a directory, which the first write creates. `properties` may have a broker's
 * keys for S3 (`rsm.config.storage.*`); the environment gives the rest. Sends no request.
 */
export function openAddress(
  text: string,
  properties: ReadonlyMap<string, string> = new Map(),
  env: Variables = process.env,
): ObjectStore {
  const match = /^([a-z][a-z\d+.-]*):\/\/([^/]*)\/?(.*)$/is.exec(text);
  if (match === null) {
    if (text.trim() !== '' && !/^s3:/i.test(text)) return new DirectoryStore(text, { createsRoot: true, writeCount });
    throw new StoreSettingsError(`${JSON.stringify(text)} is neither s3://bucket/prefix nor a directory`);
  }
  const [, scheme, bucket, path] = match;
  if (scheme.toLowerCase() !== 's3') {
    throw new StoreSettingsError(
      `${scheme}:// is not supported: name a directory or s3://bucket/prefix, with AWS_ENDPOINT_URL for a server other than AWS`,
    );
  }
  if (bucket.includes('@')) throw new StoreSettingsError('An address takes no credentials: set AWS_ACCESS_KEY_ID');
  const client = new S3Client(s3Options(bucket, BucketSettings.ofBroker(properties).under('storage.'), env));
  return new S3Store(client, path === '' || path.endsWith('/') ? path : `${path}/`);
}
