import type { Timer } from '../../base/clock.ts';
import { countdown } from '../../base/countdown.ts';
import { recommendedHomeShards } from '../../base/pinned-load-warning.ts';
import type { Slices } from '../../base/slices.ts';
import { ClientTelemetry } from '../../broker/client-telemetry.ts';
import type { MonitoringServices } from '../../broker/monitoring-services.ts';
import { TrafficCounts } from '../../broker/traffic-counts.ts';
import type { SharedMetadata } from '../../metadata/columns/shared-metadata.ts';
import { configResourceType } from '../../metadata/config/codes.ts';
import { scalarCell } from '../../metrics/cell-layout.ts';
import { mergeGroups, totalsOf } from '../../metrics/lag.ts';
import type { BrokerLoad, DelayedRecords, GroupTotals, ShardLoad } from '../../protocol/load-report.ts';
import type { TierStatusResponse } from '../../protocol/tier-report.ts';
import type { ReadPosition } from '../../protocol/unread-times.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import type { BrokerCalls, OpenBrokerCalls } from '../broker-calls.ts';
import type { GroupMachines } from '../groups/group-machines.ts';
import type { ShardRequests } from '../partitions/cross-shard-requests.ts';
import type { MonitoringRequest, ShardResponse } from '../partitions/shard-requests.ts';
import type { ShardTier } from '../remote/shard-tier.ts';
import type { ResourceConfigTable } from '../resource-configs.ts';
import type { ShardConfig } from '../shard-config.ts';
import type { ShardEnvironment, ShardStart } from '../shard-start.ts';
import type { ShardShareState } from '../share/state/shard-share-state.ts';
import { ConsumerLagFinder } from './consumer-lag.ts';
import { askOwnersOf, findUnread, type UnreadResponse } from './local-unread.ts';
import { monitoredGroups } from './monitored-groups.ts';
import { askLeader } from './remote-unread.ts';

/** The parts of a shard that are monitored. */
export interface MonitoredShard {
  readonly config: ShardConfig;
  readonly replicas: ShardReplicas;
  readonly openBrokerCalls: OpenBrokerCalls;
  readonly groups: GroupMachines;
  readonly shareState: ShardShareState;
  readonly resourceConfigs: ResourceConfigTable;
  readonly metadata: SharedMetadata;
  readonly slices: Slices;
  readonly requests: ShardRequests;
  readonly tier: ShardTier | undefined;
  readonly replication: { stalledReplicas(): number };
}

/** Per-partition and per-client traffic counting stops this long after the last request for those counts. */
const countingMs = 15 * 60_000;
/** Node-wide limits on how much the metrics thread must hold and parse. */
const positionsOfNode = 200_000;
const pushedBytesPerSecond = 4 * 1024 * 1024;

interface LoadBaseline {
  readonly sinceMs: number;
  readonly busyMs: number;
  readonly requests: number;
}

/** A shard's monitoring: the consumer lag of its groups, its load, and client telemetry. */
export class ShardMonitor implements MonitoringServices {
  traffic: TrafficCounts | undefined;
  readonly telemetry: ClientTelemetry | undefined;
  readonly build: MonitoringServices['build'];
  readonly lag: ConsumerLagFinder;
  private readonly shard: MonitoredShard;
  private readonly start: ShardStart;
  private readonly environment: ShardEnvironment;
  /** Dedicated connections, so that transaction markers never wait for another broker's disk. */
  readonly calls: BrokerCalls | undefined;
  private baseline: LoadBaseline | undefined;
  private countingTimer: Timer | undefined;

  constructor(shard: MonitoredShard, start: ShardStart, environment: ShardEnvironment) {
    this.shard = shard;
    this.start = start;
    this.environment = environment;
    this.calls = shard.openBrokerCalls('lag');
    this.build = { version: environment.softwareVersion ?? 'unknown', commit: environment.softwareCommit ?? '' };
    this.lag = this.createLagFinder();
    this.telemetry = this.createTelemetry();
  }

  load(withGroups: boolean, onResponse: (load: BrokerLoad) => void): void {
    const { placement } = this.shard.metadata;
    const shards: (ShardLoad | null)[] = Array.from({ length: placement.runningShards }, () => null);
    const oneDone = countdown(shards.length, () => onResponse({ shards, handoffs: placement.handoffs }));
    for (const shard of shards.keys()) {
      this.shard.requests.ask(shard, { kind: 'monitoring', about: 'load', withGroups }, (load) => {
        shards[shard] = load ?? null;
        oneDone();
      });
    }
  }

  storeWarnings(): ReturnType<MonitoringServices['storeWarnings']> {
    return this.environment.storeWarnings?.() ?? [];
  }

  condition(): ReturnType<MonitoringServices['condition']> {
    const stalledReplicas = this.shard.replication.stalledReplicas();
    return { stalledReplicas, certificates: this.environment.certificates?.() ?? [] };
  }

  pinnedLoad(): ReturnType<MonitoringServices['pinnedLoad']> {
    const { saturatedShard: shard, homeShards } = this.shard.metadata.placement;
    return shard === undefined
      ? null
      : { shard, recommendedShards: recommendedHomeShards(homeShards, this.start.shards) };
  }

  tierStatus(onResponse: (response: TierStatusResponse | null) => void): void {
    if (this.shard.tier === undefined) onResponse(null);
    else this.shard.tier.status(onResponse);
  }

  localUnread(positions: readonly ReadPosition[], onResponse: (responses: readonly UnreadResponse[]) => void): void {
    const { metadata, requests } = this.shard;
    askOwnersOf(
      positions,
      metadata,
      (owner, own, done) => requests.ask(owner, { kind: 'monitoring', about: 'unread', positions: own }, done),
      onResponse,
    );
  }

  respond(request: MonitoringRequest, respond: (response: ShardResponse<MonitoringRequest>) => void): undefined {
    const { start } = this;
    const { metadata, slices } = this.shard;
    const owner = { nodeId: start.nodeId, metadata, replicas: this.shard.replicas };
    if (request.about === 'unread') findUnread(request.positions, owner, slices.walk(), respond);
    else if (request.withGroups)
      this.lag.find(({ groups }) => slices.run(this.ownLoad(mergeGroups(groups).map(totalsOf)), respond));
    else slices.run(this.ownLoad([]), respond);
  }

  close(): void {
    this.countingTimer?.cancel();
    this.calls?.close();
  }

  private *ownLoad(groups: readonly GroupTotals[]): Generator<void, ShardLoad> {
    const { start, environment } = this;
    const { metadata } = this.shard;
    const cells = new Float64Array(start.metrics);
    const atMs = environment.sharedMs();
    const busyMs = environment.loopTimes?.().busyMs ?? 0;
    const requests = cells[scalarCell.requests]!;
    const traffic = (this.traffic ??= new TrafficCounts());
    const begun = (this.baseline ??= { sinceMs: atMs, busyMs, requests });
    this.countingTimer?.cancel();
    this.countingTimer = environment.clock.schedule(countingMs, () => {
      this.traffic = undefined;
      this.baseline = undefined;
    });
    return {
      sinceMs: begun.sinceMs,
      atMs,
      busyMs: busyMs - begun.busyMs,
      requests: requests - begun.requests,
      connections: cells[scalarCell.openConnections]!,
      groups,
      clients: traffic.clients(),
      partitions: yield* traffic.partitions(metadata.topics, metadata.partitions),
      delayed: yield* this.delayedRecords(),
    };
  }

  /** A partition with pending records is never closed. */
  private *delayedRecords(): Generator<void, DelayedRecords[]> {
    const found: DelayedRecords[] = [];
    for (const each of this.shard.replicas.table.live()) {
      const delays = each.isOnline && each.isOpen && each.role === 'leader' ? each.delays : null;
      if (delays !== null && delays.waitingCount + delays.deadCount > 0) {
        found.push({
          topic: each.identity.topic,
          partition: each.identity.partition,
          waiting: delays.waitingCount,
          deadLetters: delays.deadCount,
          nextDueMs: delays.waitingCount === 0 ? null : delays.nextDueMs,
        });
      }
      yield;
    }
    return found;
  }

  private createLagFinder(): ConsumerLagFinder {
    const { start, environment } = this;
    const { metadata, slices } = this.shard;
    const { topics, partitions } = metadata;
    return new ConsumerLagFinder({
      clock: environment.clock,
      slices,
      maxPositions: Math.min(
        this.shard.config.number('millrace.metrics.lag.offsets.max'),
        positionsOfNode / this.shard.metadata.placement.homeShards,
      ),
      groups: () => monitoredGroups(this.shard.groups, this.shard.shareState, topics),
      leaderOf: ({ topic, partition }) => {
        const topicRow = topics.findByNameString(topic);
        const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, partition);
        return row < 0 ? -1 : partitions.leader(row);
      },
      ask: (leader, positions, onResponse) => {
        if (leader === start.nodeId || this.calls === undefined) this.localUnread(positions, onResponse);
        else askLeader(this.calls, leader, positions, onResponse);
      },
    });
  }

  private createTelemetry(): ClientTelemetry | undefined {
    const { config, resourceConfigs } = this.shard;
    const { clock, random, checksum, compression, clientPushed: pushed } = this.environment;
    if (pushed === undefined || !config.fixed.values.boolean('millrace.metrics.clients.enable')) return undefined;
    return new ClientTelemetry({
      clock,
      random,
      checksum,
      compression,
      pushed,
      maxBytes: config.number('telemetry.max.bytes'),
      bytesPerSecond: pushedBytesPerSecond / this.shard.metadata.placement.homeShards,
      subscriptions: () => resourceConfigs.ofType(configResourceType.clientMetrics).values(),
    });
  }
}
