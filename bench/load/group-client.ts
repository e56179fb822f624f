/** Clients of groups, and groups without members, which the benchmarks use to commit many offsets. */

import type { FindCoordinatorResponse } from '#engine/protocol/generated/find-coordinator-response.js';
import type { OffsetCommitResponse } from '#engine/protocol/generated/offset-commit-response.js';
import { pause } from '#features/common/pause.ts';
import { TestConnection } from '#test/support/clients/test-connection.ts';
import { encodeFrame, encodeResponse } from './encoding.ts';
import { type FrameSet, firstDifference } from './frames.ts';
import type { Topic } from './topic.ts';
import { waitTimeoutMs } from './waiting.ts';

const offsetCommit = { key: 8, version: 8 };
const findCoordinator = { key: 10, version: 4 };

const askAgainMs = 20;
/** More would overflow the listen backlog, and the broker would reset the excess connections. */
const connectsAtOnce = 40;

export async function connectAll(port: number, count: number): Promise<TestConnection[]> {
  const clients: TestConnection[] = [];
  while (clients.length < count) {
    const some = Array.from({ length: Math.min(count - clients.length, connectsAtOnce) }, () =>
      TestConnection.connect(port),
    );
    clients.push(...(await Promise.all(some)));
  }
  return clients;
}

function commitRequest(topic: Topic, groupId: string, offset: number) {
  const partitions = [{ partitionIndex: 0, committedOffset: BigInt(offset), committedLeaderEpoch: -1 }];
  const topics = [{ name: topic.name, partitions: partitions.map((one) => ({ ...one, committedMetadata: '' })) }];
  return { groupId, generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null, topics };
}

/** Each connection commits for groups of its own, which need no members. */
export async function commitFrames(topic: Topic, connections: number, groups: readonly string[]): Promise<FrameSet> {
  const frames = [];
  for (const [index, group] of groups.entries()) {
    const bytes = await encodeFrame(offsetCommit.key, offsetCommit.version, '0', commitRequest(topic, group, index));
    frames.push({ connection: index % connections, bytes });
  }
  const respond = (errorCode: number): Promise<Buffer> => {
    const topics = [{ name: topic.name, partitions: [{ partitionIndex: 0, errorCode }] }];
    return encodeResponse(offsetCommit.key, offsetCommit.version, { topics });
  };
  const good = await respond(0);
  return { frames, responses: [good], errorAt: firstDifference(good, await respond(1)) };
}

/** Finds the group coordinators, which creates the offsets topic, and waits until they all accept commits. */
export async function waitForCoordinators(port: number, topic: Topic, groups: readonly string[]): Promise<void> {
  const client = await TestConnection.connect(port);
  try {
    await until('the coordinators', async () => {
      const body = { keyType: 0, coordinatorKeys: [...groups] };
      const found = await client.call<FindCoordinatorResponse>(findCoordinator.key, findCoordinator.version, body);
      return found.coordinators.every(({ errorCode }) => errorCode === 0);
    });
    for (const group of groups) {
      await until(group, async () => {
        const body = commitRequest(topic, group, 0);
        const { topics } = await client.call<OffsetCommitResponse>(offsetCommit.key, offsetCommit.version, body);
        return topics[0].partitions[0].errorCode === 0;
      });
    }
  } finally {
    client.close();
  }
}

async function until(what: string, isSo: () => Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + waitTimeoutMs; performance.now() < endMs; await pause(askAgainMs)) {
    if (await isSo()) return;
  }
  throw new Error(`${what} cannot be had in ${waitTimeoutMs} ms`);
}
