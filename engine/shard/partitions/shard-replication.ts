import type { NodeId } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import { PeerFailures } from '../../base/failure-log.ts';
import { limits } from '../../base/limits.ts';
import { isDurable } from '../../base/log-config.ts';
import { loggerOf } from '../../base/logger.ts';
import type { Slices } from '../../base/slices.ts';
import type { ClusterView } from '../../metadata/delta.ts';
import { brokerEpochOf } from '../../metadata/queries/broker-epoch.ts';
import { rackHash } from '../../metadata/queries/rack-hash.ts';
import type { Metrics } from '../../metrics/metrics.ts';
import type { AllocateFrame } from '../../protocol/frame-assembler.ts';
import { apiKey } from '../../protocol/generated/api-rows.js';
import type { BrokerStates, ReplicationHost } from '../../replica/common/host.ts';
import { PartitionLogBatcher } from '../../replica/common/partition-log-batcher.ts';
import { IsrChanges } from '../../replica/leading/isr-changes.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import type { SleepOptions } from '../../replica/sleeping/sleep-options.ts';
import { nodeAuthentication, type RpcAuthentication } from '../../rpc/rpc-authentication.ts';
import { NodeTotal } from '../../threads/node-total.ts';
import type { Forwarder } from '../controller/forwarder.ts';
import type { ShardConfig } from '../shard-config.ts';
import type { ShardEnvironment, ShardStart } from '../shard-start.ts';
import { BrokerConnection } from './broker-connection.ts';
import { ReplicaFetchers } from './replica-fetchers.ts';
import { NodeQuota } from './replication-quotas.ts';

export interface ReplicationParts {
  readonly start: ShardStart;
  readonly environment: ShardEnvironment;
  readonly config: ShardConfig;
  readonly metrics: Metrics;
  /** These parts of the shard are created later. */
  readonly shard: { readonly replicas: ShardReplicas; readonly slices: Slices };
  readonly expansions: ReplicationHost['expansions'];
  readonly allocateResponse: AllocateFrame;
  forwarder(): Forwarder;
  cluster(): ClusterView;
}

/** The registrations of brokers, which leaders check with every fetch of a follower. */
class ClusterBrokers implements BrokerStates {
  private readonly cluster: () => ClusterView;
  private seen: ClusterView['brokers'] | undefined;
  private active = new Map<NodeId, number>();
  private alive = new Set<NodeId>();
  private racks = new Map<NodeId, number>();

  constructor(cluster: () => ClusterView) {
    this.cluster = cluster;
  }

  activeEpoch(id: NodeId): number | undefined {
    this.refresh();
    return this.active.get(id);
  }

  isAlive(id: NodeId): boolean {
    this.refresh();
    return this.alive.has(id);
  }

  countsFlushes(id: NodeId): boolean {
    return this.cluster().brokers.some((broker) => broker.id === id && broker.countsFlushes);
  }

  rackOf(id: NodeId): number {
    this.refresh();
    return this.racks.get(id) ?? 0;
  }

  private refresh(): void {
    const { brokers } = this.cluster();
    if (brokers !== this.seen) {
      this.seen = brokers;
      const able = brokers.filter(({ fenced, inControlledShutdown }) => !fenced && !inControlledShutdown);
      this.active = new Map(able.map((broker) => [broker.id, broker.epoch]));
      this.alive = new Set(brokers.filter(({ fenced }) => !fenced).map(({ id }) => id));
      this.racks = new Map(brokers.map(({ id, rack }) => [id, rackHash(rack)]));
    }
  }
}

/** What a shard's partitions need from the cluster: fetchers, and a way to change their ISRs. */
export class ShardReplication {
  readonly host: ReplicationHost;
  /** How this shard authenticates to other brokers. */
  readonly authentication: RpcAuthentication;
  readonly failures: PeerFailures;
  readonly fetchers: ReplicaFetchers | undefined;
  readonly sleep: SleepOptions | undefined;
  private readonly config: ShardConfig;
  private readonly clock: Clock;
  private readonly shard: ReplicationParts['shard'];
  private readonly stalled: NodeTotal;
  private nextShrinkMs = 0;

  constructor(parts: ReplicationParts) {
    const { start, environment, config, metrics, cluster } = parts;
    const { nodeId } = start;
    const { clock, logger, checksum, connect } = environment;
    this.config = config;
    this.shard = parts.shard;
    this.authentication = brokerAuthentication(environment, config);
    this.clock = clock;
    const count = (): void => metrics.add('failedNodeRequests', 1);
    this.failures = new PeerFailures({ clock, logger: loggerOf(logger, 'kafka.network'), count });
    this.stalled = new NodeTotal(start.nodeTotals, 'stalledReplicas', start.memory.mesh.self);
    const lagTimeMaxMs = (): number => config.number('replica.lag.time.max.ms');
    const brokerEpoch = (): number => brokerEpochOf(cluster(), nodeId);
    const changes = new IsrChanges({
      nodeId,
      clock,
      brokerEpoch,
      send: (version, body, onResponse) => parts.forwarder().sendOwn(apiKey.AlterPartition, version, body, onResponse),
    });
    const { leader, follower } = start.replicationRates;
    const quota = (rate: typeof leader, key: string): NodeQuota =>
      new NodeQuota(rate, start.memory.mesh.self, environment.sharedMs, () => config.number(key));
    const followerQuota = quota(follower, 'follower.replication.throttled.rate');
    this.host = {
      nodeId,
      brokers: new ClusterBrokers(cluster),
      expansions: parts.expansions,
      leaderQuota: quota(leader, 'leader.replication.throttled.rate'),
      followerQuota,
      lagTimeMaxMs,
      alterPartition: (current, done, isExpansion) => changes.ask(current, done, isExpansion),
      countReplicated: (bytes) => metrics.countReplicated(bytes),
      countIsrChange: (what) => metrics.add(isrCounter[what], 1),
      countLoss: (what) => metrics.add(what, 1),
      lines: new PartitionLogBatcher(loggerOf(logger, 'state.change.logger'), clock),
      expansionLines: new PartitionLogBatcher(loggerOf(logger, 'state.change.logger'), clock, environment.logSummaryMs),
    };
    if (connect === undefined) return;
    // None of these properties is dynamic.
    const fixedSettings = fetcherSettings(config);
    const settings = () => fixedSettings;
    const route = {
      nodeId,
      softwareVersion: environment.softwareVersion ?? 'unknown',
      clock,
      connect,
      authentication: this.authentication,
      failures: this.failures,
      listener: config.fixed.interBrokerListenerName,
      cluster,
    };
    this.fetchers = new ReplicaFetchers({
      ...route,
      logger: loggerOf(logger, 'kafka.server.ReplicaFetcherThread'),
      checksum,
      brokerEpoch,
      settings,
      quota: followerQuota,
      recovery: () => parts.shard.replicas.uncleanRecovery,
      allocateResponse: parts.allocateResponse,
      fetchersPerLeader: () =>
        Math.max(
          1,
          Math.ceil(config.number('num.replica.fetchers') / parts.shard.replicas.metadata.placement.homeShards),
        ),
      isDurableByDefault: () => isDurable(config.defaultSettings.log),
      canInterruptFetch: (id) =>
        this.host.brokers.countsFlushes(id) || parts.shard.replicas.sleepManager?.followers.isListeningTo(id) === true,
    });
    this.sleep = {
      slices: () => parts.shard.slices,
      connectionTo: (id) => new BrokerConnection(route, id, { sharesBuffer: false }),
      brokerEpochOf: (id) => brokerEpochOf(cluster(), id),
      settings,
    };
  }

  /** How many of the node's replicas cannot fetch from their leaders. Other shards count theirs once a second. */
  stalledReplicas(): number {
    return this.stalled.publish(this.ownStalledReplicas());
  }

  ownStalledReplicas(): number {
    return (this.fetchers?.stalledCount() ?? 0) + (this.shard.replicas.sleepManager?.followers.stalledCount ?? 0);
  }

  /** Lets idle partitions sleep, and removes replicas from ISRs that have lagged for too long. */
  tick(replicas: ShardReplicas, slices: Slices): void {
    replicas.sleepManager?.tick();
    this.stalledReplicas();
    this.fetchers?.keepConnectedTo(replicas.sleepManager?.followers.wakingLeaders() ?? [], replicas.directories.length);
    const nowMs = this.clock.monotonicMs();
    if (nowMs < this.nextShrinkMs) return;
    this.nextShrinkMs = nowMs + this.config.number('replica.lag.time.max.ms') / 2;
    slices.run(shrinkIsrs(replicas));
  }
}

function* shrinkIsrs(replicas: ShardReplicas): Generator<void> {
  for (const partition of replicas.table.live()) {
    partition.replication.shrinkIsr();
    yield;
  }
}

const isrCounter = { shrinks: 'isrShrinks', expands: 'isrExpands', failedUpdates: 'failedIsrUpdates' } as const;

function fetcherSettings(config: ShardConfig) {
  return {
    maxWaitMs: config.number('replica.fetch.wait.max.ms'),
    minBytes: config.number('replica.fetch.min.bytes'),
    // A larger response would end the connection, and so would every retry.
    maxBytes: Math.min(config.number('replica.fetch.response.max.bytes'), limits.oversizeBytes),
    partitionMaxBytes: config.number('replica.fetch.max.bytes'),
    backoffMs: config.number('replica.fetch.backoff.ms'),
    timeoutMs: config.number('replica.socket.timeout.ms'),
  };
}

/** How this shard authenticates to other brokers. */
function brokerAuthentication(environment: ShardEnvironment, config: ShardConfig): RpcAuthentication {
  const { digests, fetchToken, kerberos, random, logger } = environment;
  const listenerName = config.fixed.interBrokerListenerName;
  return nodeAuthentication({
    listenerName,
    config: () => config.effective,
    digests,
    fetchToken,
    kerberos,
    random,
    logger,
  });
}
