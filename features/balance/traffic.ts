/** Measures partitions' bytes in and out. */
import { isError, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { groupOffsets } from '#client/groups.ts';
import { loadRates, readLoad } from '#client/load.ts';
import type { ReplicaPlacement, TrafficRates } from './model.ts';

const groupsAtOnce = 20;

/** Ends a measurement. Idle partitions are omitted. Both maps are keyed by `topic-partition`. */
type EndMeasuring = (sizeBytes: ReadonlyMap<string, number>) => Promise<Map<string, TrafficRates>>;

/** Millrace's brokers count the bytes. For partitions that other brokers lead, they are estimated. */
export async function beginMeasuring(
  client: Client,
  brokers: readonly number[],
  partitions: readonly ReplicaPlacement[],
): Promise<EndMeasuring> {
  const readAll = () => Promise.all(brokers.map((node) => readLoad(client, node)));
  const before = await readAll();
  const silent = new Set(brokers.filter((_, at) => before[at] === null));
  const estimated = partitions.filter(({ leader }) => silent.has(leader));
  const endEstimating = estimated.length === 0 ? null : await beginEstimating(client, estimated);
  return async (sizeBytes) => {
    const after = await readAll();
    const rates = (await endEstimating?.(sizeBytes)) ?? new Map<string, TrafficRates>();
    const counted = after.flatMap((now, at) => (now && before[at] ? loadRates(before[at], now).partitions : []));
    for (const each of counted) {
      // Consumers may read from followers, and the leader may have changed.
      const other = rates.get(partitionName(each));
      rates.set(partitionName(each), {
        inBytesPerSecond: each.bytesIn + (other?.inBytesPerSecond ?? 0),
        outBytesPerSecond: each.bytesOut + (other?.outBytesPerSecond ?? 0),
      });
    }
    return rates;
  };
}

/**
 * Estimates bytes in as new records times the average record size, because log growth would miss concurrent deletions.
 * Bytes out are that amount for each active group with an offset in the partition.
 */
async function beginEstimating(client: Client, partitions: readonly ReplicaPlacement[]): Promise<EndMeasuring> {
  const offsetsAt = async (at: 'earliest' | 'latest'): Promise<number[]> => {
    const found = await client.admin.tryOffsets(partitions.map(({ topic, partition }) => ({ topic, partition, at })));
    // A partition that was deleted or lost its leader meanwhile has no traffic.
    return found.map((each) => (isError(each) ? Number.NaN : each.offset));
  };
  const before = await offsetsAt('latest');
  const startMs = performance.now();
  return async (sizeBytes) => {
    const ends = await offsetsAt('latest');
    const seconds = (performance.now() - startMs) / 1000;
    const [starts, readers] = [await offsetsAt('earliest'), await countReaders(client)];
    const rates = new Map<string, TrafficRates>();
    for (const [at, name] of partitions.map(partitionName).entries()) {
      const recordBytes = (sizeBytes.get(name) ?? 0) / Math.max(1, ends[at] - starts[at]);
      const rate = ((ends[at] - before[at]) * recordBytes) / seconds;
      if (rate > 0) rates.set(name, { inBytesPerSecond: rate, outBytesPerSecond: rate * (readers.get(name) ?? 0) });
    }
    return rates;
  };
}

async function countReaders(client: Client): Promise<Map<string, number>> {
  const groups = (await client.admin.listGroups()).visible.filter(
    ({ groupState, groupType }) => !['Empty', 'Dead'].includes(groupState) && groupType.toLowerCase() !== 'share',
  );
  const readers = new Map<string, number>();
  for (let start = 0; start < groups.length; start += groupsAtOnce) {
    const some = groups.slice(start, start + groupsAtOnce);
    const offsets = await Promise.all(some.map(({ groupId }) => groupOffsets(client, groupId)));
    for (const name of offsets.flat().map(partitionName)) readers.set(name, (readers.get(name) ?? 0) + 1);
  }
  return readers;
}
