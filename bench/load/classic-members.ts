/** Members of classic groups. */

import type { HeartbeatResponse } from '#engine/protocol/generated/heartbeat-response.js';
import type { JoinGroupResponse } from '#engine/protocol/generated/join-group-response.js';
import type { SyncGroupResponse } from '#engine/protocol/generated/sync-group-response.js';
import { pause } from '#features/common/pause.ts';
import { TestConnection } from '#test/support/clients/test-connection.ts';
import { connectAll } from './group-client.ts';
import { waitTimeoutMs } from './waiting.ts';

const joinGroup = { key: 11, version: 7 };
const heartbeat = { key: 12, version: 4 };
const syncGroup = { key: 14, version: 5 };

const rebalanceInProgress = 27;
const memberIdRequired = 79;
/** With many groups, members send fewer heartbeats, so that the heartbeats themselves are not what is measured. */
const heartbeatMs = 20;
const heartbeatsPerSecond = 10_000;

/**
 * Joins `count` members to each group at once. Returns the milliseconds until every group's members have their
 * assignments in the same generation.
 */
export async function stableAfterMs(port: number, groupIds: readonly string[], count: number): Promise<number> {
  const clients = await connectAll(port, groupIds.length * count);
  try {
    const beatMs = Math.max(heartbeatMs, (clients.length * 1000) / heartbeatsPerSecond);
    const startedMs = performance.now();
    const groups = groupIds.map((groupId, index) =>
      untilStable(groupId, clients.slice(index * count, (index + 1) * count), beatMs),
    );
    return Math.max(...(await Promise.all(groups))) - startedMs;
  } finally {
    for (const client of clients) client.close();
  }
}

/** Returns the time at which the group became stable. */
async function untilStable(groupId: string, clients: readonly TestConnection[], beatMs: number): Promise<number> {
  /** For each member, the generation of its assignment. */
  const generations = new Array<number>(clients.length).fill(-1);
  const isStable = () => generations.every((one) => one >= 0 && one === generations[0]);
  const endMs = performance.now() + waitTimeoutMs;
  let stableMs = Number.NaN;
  const member = async (client: TestConnection, index: number): Promise<void> => {
    let memberId = '';
    while (Number.isNaN(stableMs)) {
      if (performance.now() > endMs) throw new Error(`${groupId} is not stable after ${waitTimeoutMs} ms`);
      const joined = await join(client, groupId, memberId);
      memberId = joined.memberId;
      if (joined.errorCode === memberIdRequired || joined.errorCode === rebalanceInProgress) continue;
      if (joined.errorCode !== 0) throw new Error(`joining ${groupId}: error ${joined.errorCode}`);
      const { generationId } = joined;
      if ((await sync(client, groupId, joined)) === rebalanceInProgress) continue;
      generations[index] = generationId;
      if (isStable()) stableMs = performance.now();
      while (Number.isNaN(stableMs) && (await beat(client, groupId, generationId, memberId)) === 0) await pause(beatMs);
    }
  };
  await Promise.all(clients.map(member));
  return stableMs;
}

/** Heartbeats as a group's only member every `everyMs` until `over` settles. Returns the highest heartbeat latency. */
export async function maxHeartbeatLatencyMs(
  port: number,
  groupId: string,
  everyMs: number,
  over: Promise<unknown>,
): Promise<number> {
  const client = await TestConnection.connect(port);
  try {
    const { memberId } = await join(client, groupId, '');
    const joined = await join(client, groupId, memberId);
    if (joined.errorCode !== 0 || (await sync(client, groupId, joined)) !== 0)
      throw new Error(`${groupId} refuses a member: error ${joined.errorCode}`);
    let isOver = false;
    const end = (): void => {
      isOver = true;
    };
    over.then(end, end);
    let longestMs = 0;
    for (let dueMs = performance.now(); !isOver; dueMs += everyMs) {
      await pause(Math.max(0, dueMs - performance.now()));
      const code = await beat(client, groupId, joined.generationId, memberId);
      if (code !== 0) throw new Error(`a heartbeat of ${groupId}: error ${code}`);
      longestMs = Math.max(longestMs, performance.now() - dueMs);
    }
    return longestMs;
  } finally {
    client.close();
  }
}

function join(client: TestConnection, groupId: string, memberId: string): Promise<JoinGroupResponse> {
  const protocols = [{ name: 'range', metadata: new Uint8Array(40) }];
  const times = { sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 30_000 };
  const body = { groupId, ...times, memberId, groupInstanceId: null, protocolType: 'consumer', protocols };
  return client.call(joinGroup.key, joinGroup.version, body);
}

async function sync(client: TestConnection, groupId: string, joined: JoinGroupResponse): Promise<number> {
  const { generationId, memberId, protocolName, members } = joined;
  const assignments = members.map((one) => ({ memberId: one.memberId, assignment: new Uint8Array(40) }));
  const protocol = { protocolType: 'consumer', protocolName };
  const body = { groupId, generationId, memberId, groupInstanceId: null, ...protocol, assignments };
  const { errorCode } = await client.call<SyncGroupResponse>(syncGroup.key, syncGroup.version, body);
  if (errorCode !== 0 && errorCode !== rebalanceInProgress) throw new Error(`syncing ${groupId}: error ${errorCode}`);
  return errorCode;
}

async function beat(client: TestConnection, groupId: string, generationId: number, memberId: string): Promise<number> {
  const body = { groupId, generationId, memberId, groupInstanceId: null };
  return (await client.call<HeartbeatResponse>(heartbeat.key, heartbeat.version, body)).errorCode;
}
