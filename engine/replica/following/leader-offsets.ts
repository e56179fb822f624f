import type { NodeId } from '../../base/brands.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import { encodeListOffsetsRequest } from '../../protocol/generated/list-offsets-request.js';
import { decodeListOffsetsResponse } from '../../protocol/generated/list-offsets-response.js';
import { encodeOffsetForLeaderEpochRequest } from '../../protocol/generated/offset-for-leader-epoch-request.js';
import { decodeOffsetForLeaderEpochResponse } from '../../protocol/generated/offset-for-leader-epoch-response.js';
import { nullIfMalformed } from '../../protocol/null-if-malformed.ts';
import { Reader } from '../../protocol/reader.ts';
import { Writer } from '../../protocol/writer.ts';
import type { FollowedEntry } from './fetcher-partitions.ts';

const listOffsetsTimestamp = { needsEnd: -1n, needsStart: -2n, needsLocalStart: -4n, needsTierEnd: -6n } as const;
const epochEndVersion = 4;

export interface LeaderOffset {
  readonly errorCode: number;
  readonly offset: number;
  readonly leaderEpoch: number;
}

export interface OffsetsRequest {
  readonly key: number;
  readonly version: number;
  readonly body: Uint8Array;
  /** Returns null if the response is malformed. A partition may be missing from it. */
  read(response: Uint8Array): Map<FollowedEntry, LeaderOffset> | null;
}

/**
 * Builds the request for the leader's log end or start offsets (ListOffsets as a follower returns the log end offset,
 * not the high watermark), or for the end of the previous epoch when starting after the tiered segments.
 */
export function leaderOffsetsRequest(
  nodeId: NodeId,
  entries: readonly FollowedEntry[],
  what: keyof typeof listOffsetsTimestamp | 'needsEpoch',
): OffsetsRequest {
  const byTopic = [...Map.groupBy(entries, ({ followed }) => followed.topic)];
  const byName = new Map(entries.map((entry) => [`${entry.followed.topic}-${entry.followed.partition}`, entry]));
  const writer = new Writer();
  if (what === 'needsEpoch') {
    const topics = byTopic.map(([topic, some]) => ({
      topic,
      partitions: some.map(({ followed: { partition, leaderEpoch: currentLeaderEpoch }, tierStart }) => {
        return { partition, currentLeaderEpoch, leaderEpoch: tierStart!.epoch - 1 };
      }),
    }));
    encodeOffsetForLeaderEpochRequest(writer, { replicaId: nodeId, topics }, epochEndVersion);
    const read = (response: Uint8Array) => readEpochEnds(response, byName);
    return { key: apiKey.OffsetForLeaderEpoch, version: epochEndVersion, body: writer.toBytes(), read };
  }
  // Only this lookup needs version 11, which older leaders do not support.
  const version = what === 'needsTierEnd' ? 11 : 9;
  const topics = byTopic.map(([name, some]) => ({
    name,
    partitions: some.map(({ followed: { partition, leaderEpoch } }) => {
      return { partitionIndex: partition, currentLeaderEpoch: leaderEpoch, timestamp: listOffsetsTimestamp[what] };
    }),
  }));
  encodeListOffsetsRequest(writer, { replicaId: nodeId, isolationLevel: 0, topics }, version);
  const read = (response: Uint8Array) => readOffsets(response, version, byName);
  return { key: apiKey.ListOffsets, version, body: writer.toBytes(), read };
}

function readOffsets(result: Uint8Array, version: number, byName: ReadonlyMap<string, FollowedEntry>) {
  const response = nullIfMalformed(() => decodeListOffsetsResponse(new Reader(result), version));
  if (response === null) return null;
  const offsets = new Map<FollowedEntry, LeaderOffset>();
  for (const { name, partitions } of response.topics) {
    for (const { partitionIndex, errorCode, offset, leaderEpoch } of partitions) {
      const entry = byName.get(`${name}-${partitionIndex}`);
      if (entry !== undefined) offsets.set(entry, { errorCode, offset: Number(offset), leaderEpoch });
    }
  }
  return offsets;
}

function readEpochEnds(result: Uint8Array, byName: ReadonlyMap<string, FollowedEntry>) {
  const response = nullIfMalformed(() => decodeOffsetForLeaderEpochResponse(new Reader(result), epochEndVersion));
  if (response === null) return null;
  const offsets = new Map<FollowedEntry, LeaderOffset>();
  for (const { topic, partitions } of response.topics) {
    for (const { partition, errorCode, endOffset, leaderEpoch } of partitions) {
      const entry = byName.get(`${topic}-${partition}`);
      if (entry !== undefined) offsets.set(entry, { errorCode, offset: Number(endOffset), leaderEpoch });
    }
  }
  return offsets;
}
