// Creates the segment store from a broker's configuration. Java class names select the equivalent implementations.
import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { accessSync, constants, mkdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { FailureLog } from '../base/failure-log.ts';
import { dataDirectoryMode } from '../base/file-modes.ts';
import type { ObjectStore } from '../base/object-store.ts';
import type { SegmentStore } from '../base/segment-store.ts';
import { aivenManager, managerKey, s3Backend, tierClassProblem } from '../metadata/config/tier-classes.ts';
import { AivenLayout, customFieldNames } from './aiven/aiven-layout.ts';
import { type KeyPair, KeyRing } from './aiven/key-ring.ts';
import { DirectoryStore } from './directory-store.ts';
import { LocalLayout } from './local-layout.ts';
import { keyProblem } from './object-keys.ts';
import type { Variables } from './s3/credentials.ts';
import { S3Client } from './s3/s3-client.ts';
import { s3Options } from './s3/s3-settings.ts';
import { S3Store } from './s3/s3-store.ts';
import { BucketSettings, StoreSettingsError } from './store-settings.ts';

/** OAEP with SHA3-512 needs 130 bytes in addition to the 32 of a data key. */
const minKeyBits = 1296;

/** A broker needs a writable directory. A command uses an existing directory, and creates nothing. */
type DirectoryRequirement = 'writable' | 'existing';

async function openS3(storage: BucketSettings, env: Variables, renewals: FailureLog | undefined): Promise<ObjectStore> {
  const options = await s3Options(storage.required('s3.bucket.name'), storage, env);
  const credentials = (hasExpired?: boolean) => options.credentials(hasExpired, renewals);
  return new S3Store(new S3Client({ ...options, credentials }));
}

/**
 * `properties` is the broker's complete raw configuration. Sends no request. Errors name the invalid key. `renewals`
 * gets the failures to renew credentials that are still valid.
 */
export async function openSegmentStore(
  properties: ReadonlyMap<string, string>,
  env: Variables = process.env,
  need: DirectoryRequirement = 'writable',
  renewals?: FailureLog,
): Promise<SegmentStore> {
  const problem = tierClassProblem(properties);
  if (problem !== null) throw new StoreSettingsError(problem);
  const settings = BucketSettings.ofBroker(properties);
  if (properties.get(managerKey)!.trim() === aivenManager) return openAiven(settings, env, need, renewals);
  const deletes = settings.flag('delete.enable') ?? true;
  return new LocalLayout(openDirectory(settings, 'dir', 'kafka-tiered-storage', need), { deletes });
}

function openDirectory(settings: BucketSettings, key: string, made: string, need: DirectoryRequirement): ObjectStore {
  const root = settings.required(key);
  try {
    if (made !== '' && need === 'writable') mkdirSync(join(root, made), { recursive: true, mode: dataDirectoryMode });
    if (!statSync(root).isDirectory()) throw new Error(`${root} is a file`);
    accessSync(join(root, made), need === 'writable' ? constants.W_OK : constants.R_OK);
  } catch (error) {
    throw settings.error(
      key,
      `must be a ${need === 'writable' ? 'writable' : 'readable'} directory: ${(error as Error).message}`,
    );
  }
  return new DirectoryStore(root);
}

async function openAiven(
  settings: BucketSettings,
  env: Variables,
  need: DirectoryRequirement,
  renewals: FailureLog | undefined,
): Promise<SegmentStore> {
  if ((settings.text('segment.format')?.toLowerCase() ?? 'kafka') !== 'kafka') {
    throw settings.error('segment.format', 'must be kafka: Millrace writes no Iceberg tables');
  }
  const prefix = settings.text('key.prefix') ?? '';
  const problem = keyProblem(`${prefix}x`);
  if (problem !== null) throw settings.error('key.prefix', `is not a valid object key prefix: ${problem}`);
  const compresses = settings.flag('compression.enabled') ?? false;
  const isHeuristic = settings.flag('compression.heuristic.enabled') ?? false;
  if (isHeuristic && !compresses) {
    throw settings.error('compression.heuristic.enabled', `needs ${settings.nameOf('compression.enabled')}=true`);
  }
  const customFields = settings.list('custom.metadata.fields.include').map((name) => {
    const known = customFieldNames.find((each) => each === name);
    if (known !== undefined) return known;
    throw settings.error('custom.metadata.fields.include', `takes ${customFieldNames.join(', ')}, not ${name}`);
  });
  const options = {
    prefix,
    customFields,
    chunkBytes: settings.number('chunk.size', 1, 2 ** 30 - 1),
    compression: isHeuristic ? ('heuristic' as const) : compresses,
    keys: settings.flag('encryption.enabled') ? readKeyRing(settings.under('encryption.')) : null,
    uploadBytesPerSecond: settings.number('upload.rate.limit.bytes.per.second', 1 << 20, 2 ** 31 - 1),
  };
  const storage = settings.under('storage.');
  const isS3 = storage.text('backend.class') === s3Backend;
  return new AivenLayout(
    isS3 ? await openS3(storage, env, renewals) : openDirectory(storage, 'root', '', need),
    options,
  );
}

function readKeyRing(settings: BucketSettings): KeyRing {
  const activeId = settings.required('key.pair.id');
  const pairs = new Map<string, KeyPair>();
  for (const id of settings.list('key.pairs')) {
    if (id.includes(':')) throw settings.error('key.pairs', `has the id ${id}; an id cannot contain a colon`);
    const pair = settings.under(`key.pairs.${id}.`);
    const publicKey = readKey(pair, 'public.key.file', createPublicKey);
    const privateKey = readKey(pair, 'private.key.file', createPrivateKey);
    // Otherwise segments would be written that cannot be decrypted.
    if (!createPublicKey(privateKey).equals(publicKey)) {
      throw pair.error('private.key.file', `does not belong to ${pair.nameOf('public.key.file')}`);
    }
    pairs.set(id, { publicKey, privateKey });
  }
  if (!pairs.has(activeId)) throw settings.error('key.pairs', `must list ${activeId}, the active key pair`);
  return new KeyRing(activeId, pairs);
}

function readKey(settings: BucketSettings, name: string, parse: (pem: string) => KeyObject): KeyObject {
  const path = settings.required(name);
  try {
    const key = parse(new TextDecoder().decode(readFileSync(path)));
    if (key.asymmetricKeyType === 'rsa' && (key.asymmetricKeyDetails?.modulusLength ?? 0) >= minKeyBits) return key;
    throw new Error('it is too short or of another kind');
  } catch (error) {
    throw settings.error(name, `must name an RSA key of 2048 bits or more in PEM: ${(error as Error).message}`);
  }
}
