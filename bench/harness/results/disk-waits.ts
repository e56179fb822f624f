/** Which side of a benchmark waits for the disk, without which its figures cannot be compared. */
import { isTrue } from '#engine/metadata/config/types.ts';
import { cachingKey } from '#engine/metadata/write-caching.ts';
import type { BenchReport, DiskWait } from './report.ts';
import { keyOf } from './summary.ts';

type Configs = Readonly<Record<string, string | null | undefined>>;

const texts = { never: 'never', 'acks=all': 'with acks=all', always: 'for every write', unknown: 'unknown' };

/** @param knowsCaching false for Apache Kafka and Millrace 0.9.0, which ignore `millrace.write.caching`. */
export function diskWaitOf(knowsCaching: boolean, broker: Configs, topic: Configs = {}): DiskWait {
  if (Number(topic['flush.messages'] ?? broker['log.flush.interval.messages']) === 1) return 'always';
  const isCached = isTrue(topic[cachingKey] ?? broker[cachingKey] ?? 'false');
  return knowsCaching && !isCached ? 'acks=all' : 'never';
}

export function diskWaitsLine({ clusters, measurements }: Pick<BenchReport, 'clusters' | 'measurements'>): string {
  const sides = clusters.map(({ name, diskWait: usual }) => {
    const own = measurements.filter(({ cluster, isTrial }) => cluster === name && isTrial !== true);
    const groups = [...Map.groupBy(own, ({ diskWait = usual }) => texts[diskWait ?? 'unknown'])];
    if (groups.length < 2) return `${name} ${groups[0]?.[0] ?? texts[usual ?? 'unknown']}`;
    return `${name} ${groups.map(([text, alike]) => `${text} (${alike.map(keyOf).join(', ')})`).join(', and ')}`;
  });
  return `Waits for the disk: ${sides.join('; ')}`;
}
