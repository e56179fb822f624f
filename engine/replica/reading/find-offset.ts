import { lookupTimestamp, searchesRecord } from '../../log/read/offset-lookup.ts';
import type { OffsetOrError } from '../common/replica-tier.ts';
import type { Partition } from '../partition/partition.ts';
import { missingTier } from './tier.ts';

/** Resolves a ListOffsets timestamp, locally and in tiered storage. A `timeoutMs` of 0 uses the broker's limit. */
export function findOffset(
  partition: Partition,
  timestampMs: number,
  timeoutMs: number,
  done: (found: OffsetOrError) => void,
): void {
  const { log, host } = partition;
  const ended = partition.usage.reading(done);
  const needsTier = (): boolean => searchesRecord(timestampMs) && log.logStartOffset < log.localLogStartOffset;
  const isOfTier = timestampMs <= lookupTimestamp.latestTiered && partition.logConfig.isTiered;
  if (host.tier !== undefined && (isOfTier || needsTier())) host.tier.lookUp(partition, timestampMs, timeoutMs, ended);
  else if (needsTier()) ended(missingTier(partition));
  else {
    log.lookup.offsetFor(timestampMs, (error, found) => {
      // The log has moved, or local retention has deleted its first segment, during the search.
      if (error === null ? needsTier() : partition.hasLeft(log, error))
        findOffset(partition, timestampMs, timeoutMs, ended);
      else ended(error === null ? found : partition.readFailed(error));
    });
  }
}
