import type { NodeId } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { RequestSender } from '../../base/request-sender.ts';
import type { ReplicationQuota } from '../common/host.ts';

/** The connection to the leader's broker. */
export interface LeaderConnection extends RequestSender {
  /** Aborts the requests in flight without waiting for their responses. */
  interrupt(): void;
  /** Makes the leader respond to a waiting request at once. Returns false if this leader does not support that. */
  completeEarly?(): boolean;
  /** Keeps the last response valid until the returned function is called. Absent if responses share no memory. */
  keepResponse?(): (() => void) | undefined;
  /** Takes over the arena memory of the response that is being handled, if it has any. The function releases it. */
  takeResponse?(): (() => void) | undefined;
}

export interface FetcherSettings {
  /** replica.fetch.wait.max.ms */
  readonly maxWaitMs: number;
  /** replica.fetch.min.bytes */
  readonly minBytes: number;
  /** replica.fetch.response.max.bytes */
  readonly maxBytes: number;
  /** replica.fetch.max.bytes */
  readonly partitionMaxBytes: number;
  /** replica.fetch.backoff.ms */
  readonly backoffMs: number;
  /** replica.socket.timeout.ms */
  readonly timeoutMs: number;
}

export interface FetcherOptions {
  readonly nodeId: NodeId;
  readonly leader: NodeId;
  /** This broker's epoch; -1 if it is not registered. */
  brokerEpoch(): number;
  readonly clock: Clock;
  readonly logger: Logger;
  settings(): FetcherSettings;
  readonly connection: LeaderConnection;
  /** The node's quota for throttled partitions. */
  readonly quota: ReplicationQuota;
}
