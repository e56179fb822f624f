/** Configurations of Aiven's plugin. */
import { join } from 'node:path';

const golden = join(import.meta.dirname, '../../golden/aiven');

export function aivenDirectoryKeys(root: string): Record<string, string> {
  return {
    'remote.log.storage.manager.class.name': 'io.aiven.kafka.tieredstorage.RemoteStorageManager',
    'rsm.config.storage.backend.class': 'io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage',
    'rsm.config.storage.root': root,
  };
}

const plain = { 'rsm.config.chunk.size': '1000' };
const compressed = { ...plain, 'rsm.config.compression.enabled': 'true' };
const encrypted = {
  ...plain,
  'rsm.config.key.prefix': 'tier/',
  'rsm.config.custom.metadata.fields.include': 'REMOTE_SIZE,OBJECT_PREFIX,OBJECT_KEY',
  'rsm.config.encryption.enabled': 'true',
  'rsm.config.encryption.key.pair.id': 'test',
  'rsm.config.encryption.key.pairs': 'test',
  'rsm.config.encryption.key.pairs.test.public.key.file': join(golden, 'test.public.pem'),
  'rsm.config.encryption.key.pairs.test.private.key.file': join(golden, 'test.private.pem'),
};

export const aivenVariants = { plain, compressed, encrypted, both: { ...compressed, ...encrypted } };
