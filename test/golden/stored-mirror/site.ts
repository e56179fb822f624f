import { join } from 'node:path';
import type { MillraceOptions } from '../../support/nodes/millrace.ts';

/** The options of one of the two stored nodes. Nothing on them may expire. */
export function storedSite(home: string, name: 'source' | 'target'): MillraceOptions {
  const properties = {
    'log.retention.ms': '-1',
    'offsets.retention.minutes': '99999999',
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': '1',
  };
  return { directory: join(home, name), properties };
}
