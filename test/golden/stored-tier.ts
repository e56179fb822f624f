/** A node with a tier and a backup under one directory, as written by write-stored-tier.ts. */
import { join } from 'node:path';

export const storedTierFolder = join(import.meta.dirname, 'stored-tier');
/** The first records are only in the tier; the last ones are only on disk. */
export const storedValues = Array.from({ length: 60 }, (_, at) => `record ${at} äöü`);
/** The key for `encrypted-1.tar.gz`, a backup in version 1 of the encryption format. */
export const storedKey = '0123456789abcdef'.repeat(4);
export const tieredCount = 40;

export function storedTierProperties(home: string): Record<string, string> {
  return {
    'remote.log.storage.system.enable': 'true',
    'remote.log.storage.manager.class.name': 'io.aiven.kafka.tieredstorage.RemoteStorageManager',
    'rsm.config.storage.backend.class': 'io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage',
    'rsm.config.storage.root': join(home, 'tier'),
    'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
    'remote.log.manager.task.interval.ms': '200',
    'log.retention.check.interval.ms': '200',
    'log.initial.task.delay.ms': '100',
    'log.retention.ms': '-1',
    'offsets.retention.minutes': '99999999',
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': '1',
  };
}
