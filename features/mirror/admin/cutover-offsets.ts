import { isError, type Outcome, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { markerEpochOf } from '#engine/base/mirror.ts';
import { restoreEpochStep } from '#engine/base/restore.ts';
import { readEpochEnds } from './epoch-ends.ts';

/** For each promoted topic in which the source has records beyond the cutover: where they begin, or why that is unknown. */
export async function recordsAfterCutover(
  local: Client,
  source: Client,
  topics: readonly { readonly name: string; readonly partitionCount: number }[],
): Promise<Map<string, Outcome<string>>> {
  const found = new Map<string, Outcome<string>>();
  if (topics.length === 0) return found;
  const requests = topics.flatMap(({ name: topic, partitionCount }) =>
    Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition, at: 'latest' as const })),
  );
  const cutovers = await cutoverOffsets(
    local,
    topics.map(({ name }) => name),
  );
  const ends = await source.admin.tryOffsets(requests);
  for (const [index, request] of requests.entries()) {
    const [cutover, end] = [cutovers.get(partitionName(request)) ?? 0, ends[index]!];
    if (found.has(request.topic)) continue;
    if (isError(cutover) || isError(end)) found.set(request.topic, [cutover, end].find(isError)!);
    else if (end.offset > Math.max(0, cutover))
      found.set(request.topic, `${partitionName(request)} from offset ${Math.max(0, cutover)}`);
  }
  return found;
}

/**
 * Where the mirrored records of promoted topics end, by partition name. Their leader epochs are far below those of the
 * markers and records that were written here. Once retention has deleted them all, this is the log start offset.
 */
function cutoverOffsets(client: Client, names: readonly string[]): Promise<Map<string, Outcome<number>>> {
  return readEpochEnds(client, names, (_, epoch) => Math.max(0, markerEpochOf(epoch) - restoreEpochStep / 2));
}
