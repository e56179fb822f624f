import { loggerOf } from '../base/logger.ts';
import type { LogEnvironment } from '../log/state/log-environment.ts';
import { plainRecordWalk } from '../log/validation/walk-records.ts';
import type { SharedMetadata } from '../metadata/columns/shared-metadata.ts';
import { isCordoned } from '../metadata/config/cordoned.ts';
import type { ClusterView } from '../metadata/delta.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { CheckpointFiles, DeadLetterSink, ReplicaHost } from '../replica/common/host.ts';
import type { ReplicaTier } from '../replica/common/replica-tier.ts';
import { ShardReplicas } from '../replica/manager/shard-replicas.ts';
import type { PartitionHost } from '../replica/partition/partition.ts';
import { UncleanRecovery } from '../replica/recovery/unclean-recovery.ts';
import type { BrokerCalls } from './broker-calls.ts';
import type { CheckpointRequests } from './partitions/checkpoint-requests.ts';
import type { LogMemory } from './partitions/log-memory.ts';
import { moveBounds } from './partitions/move-bounds.ts';
import { peerCalls } from './partitions/peer-calls.ts';
import type { ShardJournals } from './partitions/shard-journals.ts';
import type { ShardReplication } from './partitions/shard-replication.ts';
import type { ShardConfig } from './shard-config.ts';
import type { ShardEnvironment, ShardStart } from './shard-start.ts';

/** The parts of a shard that its replicas use. */
export interface ReplicaParts {
  readonly start: ShardStart;
  readonly environment: ShardEnvironment;
  readonly metadata: SharedMetadata;
  readonly config: ShardConfig;
  readonly metrics: Metrics;
  readonly logMemory: LogMemory;
  readonly journals: ShardJournals;
  readonly replication: ShardReplication;
  readonly checkpoints: Readonly<Record<CheckpointFiles, CheckpointRequests>>;
  readonly deadLetters: DeadLetterSink;
  readonly recoveryCalls: BrokerCalls | undefined;
  readonly suspectLog: ReplicaHost['suspectLog'];
  readonly abandoned: ReplicaHost['abandoned'];
  readonly needsTicks: NonNullable<PartitionHost['needsTicks']>;
  /** A getter, because the tier is created after the replicas. */
  readonly tier: () => ReplicaTier | undefined;
  readonly cluster: () => ClusterView;
  /** Schedules the appends to be submitted at the end of this turn. */
  readonly needsSubmit: (submittable: { submit(): void }) => void;
}

export function shardReplicas(parts: ReplicaParts): ShardReplicas {
  const { start, environment, metadata, config, metrics, replication, checkpoints } = parts;
  const { self } = start.memory.mesh;
  const { clock, logger, clientLog, checksum, compression, jobs, directories } = environment;
  const { recordWalk = plainRecordWalk } = environment;
  const uncleanRecovery =
    parts.recoveryCalls &&
    new UncleanRecovery({
      calls: peerCalls(parts.recoveryCalls),
      clock,
      timeoutMs: () => config.number('millrace.unclean.recovery.timeout.ms'),
      compared: ({ identity }) => replicas.update(identity.row),
      isInIsr: ({ identity }) => metadata.partitions.isInSync(identity.row, start.nodeId),
      fatal: environment.fatal,
    });
  if (start.lastStop !== undefined) uncleanRecovery?.restart.started(start.lastStop);
  const replicas: ShardReplicas = new ShardReplicas({
    nodeId: start.nodeId,
    shard: self,
    restartedAtMs: start.isRestarted === true ? environment.sharedMs() : undefined,
    metadata,
    environment: logEnvironment(parts),
    directories,
    ...(replication.fetchers === undefined ? {} : { followers: replication.fetchers }),
    ...(replication.sleep === undefined ? {} : { sleep: replication.sleep }),
    host: {
      replication: replication.host,
      moves: moveBounds(
        { ...start, shards: metadata.placement.homeShards },
        self,
        config,
        directories.length,
        parts.cluster,
      ),
      clock,
      sharedMs: environment.sharedMs,
      checksum,
      compression,
      recordWalk,
      logger: loggerOf(logger, 'state.change.logger'),
      clientLog,
      segmentsDeleted: (...deletion) => environment.events?.segmentsDeleted(...deletion),
      jobs,
      deadLetters: parts.deadLetters,
      get tier() {
        return parts.tier();
      },
      uncleanRecovery,
      shard: self,
      settingsOf: (row) => config.topicSettings(row),
      needsSubmit: parts.needsSubmit,
      needsTicks: parts.needsTicks,
      fileDeleteDelayMs: () => config.number('log.segment.delete.delay.ms'),
      writeCheckpoints: (which, done) => checkpoints[which].write(done),
      logLost: (row) => environment.logLost(row),
      suspectLog: parts.suspectLog,
      abandoned: parts.abandoned,
      volumeSpace: environment.volumeSpace,
      isCordoned: (root) => isCordoned(config.effective, root),
      countAppended: (topicRow, generation, bytes, records) =>
        metrics.countAppended(topicRow, generation, bytes, records),
    },
  });
  return replicas;
}

function logEnvironment(parts: ReplicaParts): LogEnvironment {
  const { clock, random, logger, checksum, compression, checksAllInvariants } = parts.environment;
  return {
    clock,
    random,
    logger: loggerOf(logger, 'org.apache.kafka.storage.internals.log'),
    checksum,
    compression,
    loadedIndexes: parts.logMemory.indexes,
    tailCache: parts.logMemory.tailCache,
    producerBudget: parts.logMemory.producers,
    journalOf: (root) => parts.journals.journalOf(root),
    flushed: (ms) => parts.metrics.countFlush(ms),
    suspectLog: parts.suspectLog,
    checksAllInvariants,
  };
}
