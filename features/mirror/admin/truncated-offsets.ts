/** Lowers committed offsets before a truncation. Their groups would otherwise skip the records that follow it. */

import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { backOff } from '#client/with-retries.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { truncatedOffsetMetadata } from '#engine/base/mirror.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { ListedGroup } from '#engine/protocol/generated/list-groups-response.js';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import { namesText } from '../../common/text/names-text.ts';
import { type PartitionPosition, readPositions, writePositions } from './group-positions.ts';

/** A restarted cluster keeps dead members for their session timeout, which is 45 s by default. */
const memberTimeoutMs = 60_000;
const hasMembers: ReadonlySet<number> = new Set([errorCode.UNKNOWN_MEMBER_ID, errorCode.NON_EMPTY_GROUP]);

/**
 * `ends` holds the new end offsets by partition name. Returns the partitions where a group's offset could not be
 * lowered, with the reason. Groups that cannot be checked may be unrelated to the mirror, so they only cause a warning.
 */
export async function lowerOffsets(
  client: Client,
  ends: ReadonlyMap<string, number>,
  warn: (text: string) => void,
): Promise<Map<string, string>> {
  const errors = new Map<string, string>();
  if (ends.size === 0) return errors;
  const deadlineMs = performance.now() + memberTimeoutMs;
  const groups = await client.admin.listGroups();
  const denied: string[] = [];
  await inParallel(groups.visible, requestsAtOnce, async (group) => {
    for (let attempt = 0; ; attempt++) {
      const lowered = await loweredPositions(client, group, ends).catch((error: unknown) => {
        if (!(error instanceof KafkaError) || error.code !== errorCode.GROUP_AUTHORIZATION_FAILED) throw error;
        denied.push(group.groupId);
        return [];
      });
      try {
        if (lowered.length > 0) await writePositions(client, group, lowered);
        return;
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        const isActive = hasMembers.has(error.code);
        if (!isActive || performance.now() > deadlineMs) {
          const cause = isActive ? 'stop its members first' : error.text;
          for (const each of lowered)
            errors.set(partitionName(each), `the offset of group ${group.groupId} must be lowered: ${cause}`);
          return;
        }
      }
      await backOff(attempt);
    }
  });
  const gaps = await groups.gaps();
  if (denied.length > 0) gaps.push(`You are not authorized to describe these groups: ${namesText(denied.sort())}.`);
  for (const gap of gaps) warn(`Committed offsets may remain beyond the truncation. ${gap}`);
  return errors;
}

async function loweredPositions(
  client: Client,
  group: ListedGroup,
  ends: ReadonlyMap<string, number>,
): Promise<PartitionPosition[]> {
  const { positions } = await readPositions(client, group, () => true);
  return positions.flatMap((position) => {
    const offset = ends.get(partitionName(position)) ?? position.offset;
    return offset < position.offset ? { ...position, offset, metadata: truncatedOffsetMetadata } : [];
  });
}
