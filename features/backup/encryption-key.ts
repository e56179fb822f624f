/** Reads the encryption key and checks that it matches a destination. */
import { createReadStream } from 'node:fs';
import { listAll, readAll, StoreError } from '#engine/base/object-store.ts';
import { encryptionHeaderBytes, keyIdIn } from '#engine/buckets/encrypted-store.ts';
import { SettingsError } from '../common/command-error.ts';
import { type BackupDestination, folders } from './format/destination.ts';

const maxKeyFileBytes = 1024;
/** Several manifests are sampled, so that a corrupt one does not make the right key look wrong. */
const sampleCount = 5;

/** The file may be a pipe. Throws SettingsError, which never shows the content. */
export async function readKeyFile(path: string): Promise<Uint8Array> {
  let text: string;
  try {
    text = new TextDecoder().decode(await readAll(createReadStream(path), maxKeyFileBytes, 'it')).trim();
  } catch (error) {
    throw new SettingsError(`The key file "${path}" cannot be read: ${(error as Error).message}`);
  }
  if (/^[\da-f]{64}$/i.test(text)) return Buffer.from(text, 'hex');
  if (/^[\w+/-]{43}=?$/.test(text)) return Buffer.from(text, 'base64');
  throw new SettingsError(
    `The key file "${path}" must hold 32 random bytes in base64 or hex, as \`openssl rand -base64 32\` prints them`,
  );
}

/**
 * All backups at a destination share one key, or have none. Without this check, backups with a different key would look
 * corrupt. Throws SettingsError or StoreError.
 */
export async function checkKey(place: BackupDestination): Promise<void> {
  const { keyId, objects } = place;
  const manifests = (await place.backupIds()).map((id) => folders.backups + id);
  // Check checkpoints too, or an interrupted first backup would lose its progress.
  const keys =
    manifests.length > 0 ? manifests : await Array.fromAsync(listAll(objects, folders.checkpoints), ({ key }) => key);
  const starts = await Promise.all(keys.slice(-sampleCount).map((key) => readEncryptionHeader(place, key)));
  const ids = starts.flatMap((start) => keyIdIn(start) ?? []);
  if (keyId !== null && ids.includes(keyId)) return;
  const backups = `The backups in ${objects.address}`;
  if (ids.length > 0) {
    const advice =
      keyId === null ? 'pass --key-file or set MILLRACE_BACKUP_KEY_FILE' : `the key file holds key ${keyId}`;
    throw new SettingsError(`${backups} are encrypted with key ${ids.at(-1)}; ${advice}`);
  }
  if (keyId !== null && starts.some((start) => start.toString().startsWith('millrace-backup '))) {
    throw new SettingsError(`${backups} are not encrypted. Open them without a key, and encrypt to a new destination`);
  }
}

async function readEncryptionHeader({ storedObjects }: BackupDestination, key: string): Promise<Buffer> {
  try {
    const start = storedObjects.get(key, { startBytes: 0, endBytes: encryptionHeaderBytes });
    return Buffer.from(await readAll(start, encryptionHeaderBytes, key));
  } catch (error) {
    // A prune may have just removed it.
    if (error instanceof StoreError && error.reason === 'missing') return Buffer.alloc(0);
    throw error;
  }
}
