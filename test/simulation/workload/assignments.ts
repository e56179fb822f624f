import { encodeConsumerProtocolSubscription } from '#engine/protocol/generated/consumer-protocol-subscription.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import { Writer } from '#engine/protocol/writer.ts';
import { type Assignment, stableIdOf } from '../checkers/group-events.ts';
import { dataTopic } from './records.ts';

/** Members send real consumer subscription metadata, so that brokers know their topics. */
export const subscription = subscriptionTo(dataTopic);

function subscriptionTo(topic: string): Uint8Array {
  const writer = new Writer();
  writer.int16(0);
  encodeConsumerProtocolSubscription(writer, { topics: [topic], userData: null }, 0);
  return writer.toBytes().slice();
}

/** Assigns the partitions round-robin. */
export function assign(serial: number, { memberId, members }: JoinGroupResponse, partitionCount: number): Assignment {
  const names = members.map((member) => stableIdOf({ ...member, instanceId: member.groupInstanceId }));
  const partitions = new Map(names.map((name): [string, number[]] => [name, []]));
  for (let partition = 0; partition < partitionCount; partition++) {
    partitions.get(names[(serial + partition) % names.length]!)!.push(partition);
  }
  return { serial, leaderId: memberId, partitions };
}

/** Encodes each member's assignment, with the member IDs that the coordinator knows. */
export function* assignmentBytes(
  { serial, partitions }: Assignment,
  { members }: JoinGroupResponse,
): IterableIterator<{ readonly memberId: string; readonly assignment: Uint8Array }> {
  for (const { memberId, groupInstanceId } of members) {
    const own = partitions.get(stableIdOf({ memberId, instanceId: groupInstanceId }));
    yield { memberId, assignment: new TextEncoder().encode([serial, ...own!].join(' ')) };
  }
}

/** Empty assignment bytes, which no leader here produces, decode as serial 0. */
export function readAssignment(bytes: Uint8Array): { readonly serial: number; readonly partitions: readonly number[] } {
  const [serial = 0, ...partitions] = new TextDecoder().decode(bytes).split(' ').map(Number);
  return { serial, partitions };
}
