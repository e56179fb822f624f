import assert from 'node:assert/strict';
import type { MoveBounds, ReplicationHost, ReplicationQuota } from '#engine/replica/common/host.ts';
import { PartitionLogBatcher } from '#engine/replica/common/partition-log-batcher.ts';
import { MemoryLogger } from '../../support/worlds/memory-logger.ts';
import { SteppedClock } from '../../support/worlds/stepped-clock.ts';

export const noQuota: ReplicationQuota = { isExceeded: () => false, record: () => {} };

/** The replication host of a single-node cluster. */
export const lonelyReplication: ReplicationHost = {
  nodeId: 1,
  brokers: { activeEpoch: () => undefined, isAlive: () => false, countsFlushes: () => false, rackOf: () => 0 },
  leaderQuota: noQuota,
  followerQuota: noQuota,
  lagTimeMaxMs: () => 30_000,
  alterPartition: () => assert.fail('the only replica is always in sync'),
  countReplicated: () => {},
  expansions: { of: () => null, set: () => {} },
  countIsrChange: () => {},
  countLoss: () => {},
  lines: new PartitionLogBatcher(new MemoryLogger(), new SteppedClock()),
};

/** Log moves are unthrottled but take many steps, and no controller tracks directory assignments. */
export const unboundedMoves: MoveBounds = {
  atOnce: () => 1,
  copyBytes: () => 500,
  bytesPerSecond: () => Number.POSITIVE_INFINITY,
  setMoving: () => {},
  areDirectoriesAssigned: () => false,
};
