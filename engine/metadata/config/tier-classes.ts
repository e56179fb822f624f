/** The Java classes of tiered storage plugins that select one of our implementations. */

export const managerKey = 'remote.log.storage.manager.class.name';
export const aivenManager = 'io.aiven.kafka.tieredstorage.RemoteStorageManager';
const localManager = 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage';
const backendPackage = 'io.aiven.kafka.tieredstorage.storage.';
export const s3Backend = `${backendPackage}s3.S3Storage`;
const directoryBackend = `${backendPackage}filesystem.FileSystemStorage`;

const replacements = new Map([
  [
    `${backendPackage}gcs.GcsStorage`,
    `Use ${s3Backend} with s3.endpoint.url=https://storage.googleapis.com and an HMAC key.`,
  ],
  [
    `${backendPackage}azure.AzureBlobStorage`,
    `Use ${s3Backend} with an S3 gateway in front of the container, or ${directoryBackend} with a mount of it.`,
  ],
]);

/** The prefix of the storage manager's settings in a broker's properties. */
export function managerPrefix(properties: ReadonlyMap<string, string>): string {
  return properties.get('remote.log.storage.manager.impl.prefix')?.trim() || 'rsm.config.';
}

/** Null if a broker's properties name a supported storage manager and backend. */
export function tierClassProblem(properties: ReadonlyMap<string, string>): string | null {
  const manager = properties.get(managerKey)?.trim();
  if (manager === localManager) return null;
  if (manager !== aivenManager) {
    const found = manager ? `is ${manager}, and Java classes cannot be loaded` : 'is not set';
    return `${managerKey} ${found}. Use ${aivenManager} or ${localManager}.`;
  }
  const key = `${managerPrefix(properties)}storage.backend.class`;
  const backend = properties.get(key)?.trim() ?? '';
  if (backend === s3Backend || backend === directoryBackend) return null;
  const instead = replacements.get(backend);
  if (instead !== undefined) return `${key} names a store that Millrace does not support. ${instead}`;
  return `${key} is ${backend || 'not set'}. Use ${s3Backend} or ${directoryBackend}.`;
}
