/** Sends an action on mirrored logs to their leaders. */
import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import { alterMirroredLogs } from '#client/mirrors.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { MirroredLog } from '#engine/protocol/generated/write-txn-markers-response.js';
import { emptyBytes } from '#engine/protocol/types.ts';
import { inChunks } from '../../common/in-chunks.ts';
import { brokerTimeoutMs } from '../../common/mirrored-topics.ts';

const maxPartitionsPerRequest = 2000;
const isrTimeoutMs = 5000;

export interface LogAlteration {
  readonly topic: KnownTopic;
  readonly partition: number;
  /** Only for truncate and skip. */
  readonly afterOffset?: number;
  readonly offset?: number;
}

export interface LogResult<Change> {
  readonly change: Change;
  /** Null if the leader did not respond. */
  readonly log: MirroredLog | null;
  readonly error: Error | null;
}

/**
 * Makes one attempt per partition, at the leader in its topic's metadata. `take` receives each response as it arrives,
 * so a slow leader does not delay other partitions.
 */
export async function alterLogs<Change extends LogAlteration>(
  client: Client,
  request: { readonly mirror: string; readonly action: number },
  changes: readonly Change[],
  take: (results: readonly LogResult<Change>[]) => void | Promise<void>,
): Promise<void> {
  const byLeader = Map.groupBy(changes, ({ topic, partition }) => topic.partitions[partition]?.leader ?? -1);
  const send = async (leader: number, piece: readonly Change[]): Promise<LogResult<Change>[]> => {
    const partitions = piece.map(({ topic, partition, afterOffset = -1, offset = -1 }) => {
      return { topicId: topic.id, partition, afterOffset, offset, batches: emptyBytes };
    });
    const whole = { ...request, timeoutMs: isrTimeoutMs, partitions };
    const logs = await alterMirroredLogs(client, leader, whole, isrTimeoutMs + brokerTimeoutMs);
    return piece.map((change, at) => {
      const log = logs[at]!;
      const error = log.errorCode === 0 ? null : new KafkaError(log.errorCode, `broker ${leader}`, log.errorMessage);
      return { change, log, error };
    });
  };
  const sendAll = async ([leader, own]: readonly [number, readonly Change[]]): Promise<void> => {
    let failure: Error | null = leader < 0 ? new KafkaError(errorCode.LEADER_NOT_AVAILABLE, 'no leader') : null;
    for (const piece of inChunks(own, maxPartitionsPerRequest)) {
      let results: LogResult<Change>[] | undefined;
      try {
        if (failure === null) results = await send(leader, piece);
      } catch (error) {
        if (!isError(error)) throw error;
        failure = error;
      }
      await take(results ?? piece.map((change) => ({ change, log: null, error: failure })));
    }
  };
  await Promise.all(Array.from(byLeader, sendAll));
}
