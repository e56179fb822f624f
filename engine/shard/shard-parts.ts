import type { Clock } from '../base/clock.ts';
import { limits } from '../base/limits.ts';
import { countGroups } from './groups/group-machines.ts';
import type { Shard } from './shard.ts';
import type { ShardPart } from './shard-part.ts';

/** The parts of a shard. Each event reaches them in this order. A new feature adds its entry here. */
export function shardParts(shard: Shard, clock: Clock): ShardPart[] {
  return [...requestParts(shard, clock), ...storageParts(shard), ...coordinatorParts(shard), ...lastParts(shard)];
}

/** These come first, so that no request reaches a part that has closed. */
function requestParts(shard: Shard, clock: Clock): ShardPart[] {
  const { shortage, heapBudget, waiters, connections, fetch, fetchSessions, replicas, config } = shard;
  return [
    { tick: () => shortage.look(), gauges: () => ({ heapBytes: heapBudget.ownBytes, waiting: waiters.size }) },
    { gauges: () => ({ schemaTopicRefused: Number(config.isSchemaTopicRefused) }) },
    {
      tick: () => connections.tick(),
      gauges: () => ({ requestsInFlight: connections.requestsInFlight }),
      close: () => connections.closeAll(),
    },
    {
      tick: () =>
        fetchSessions.suspendUnused(clock.monotonicMs() - Math.min(replicas.table.idleMs, limits.unusedWatchMs)),
      gauges: () => ({
        fetchCalls: fetch.counts().calls,
        fetchSessions: fetchSessions.size,
        evictedFetchSessions: fetchSessions.evictions,
      }),
    },
  ];
}

function storageParts(shard: Shard): ShardPart[] {
  const { maintenance, cleaner, scrubbing, tier, logMemory, replication, replicas, slices } = shard;
  const { scrubber } = scrubbing;
  return [
    {
      logsFound: () => slices.run(maintenance.recover()),
      tick: () => maintenance.tick(),
      clockAdvanced: () => maintenance.checkRetentionSoon(),
      configChanged: () => maintenance.configChanged(),
      gauges: () => maintenance.gauges,
    },
    {
      tick: () => cleaner.tick(),
      clockAdvanced: () => cleaner.checkSoon(),
      configChanged: () => cleaner.configChanged(),
      gauges: () => cleaner.gauges(),
      close: () => cleaner.close(),
    },
    { close: () => scrubbing.close() },
    { close: () => shard.recoveryCalls?.close() },
    { logsFound: () => tier?.start(), applied: (delta) => tier?.applied(delta), close: () => tier?.close() },
    {
      logsFound: () => scrubber?.start(),
      tick: () => scrubbing.tick(),
      gauges: () => ({
        unrepairedRanges: scrubber?.unresolvedCount ?? 0,
        waitingPartitions: scrubber?.waits.total.count ?? 0,
        awaitedBroker: scrubber?.waits.total.brokers[0] ?? 0,
      }),
    },
    { tick: () => logMemory.tick(replicas, slices), gauges: () => logMemory.gauges },
    { gauges: () => shard.journals.gauges() },
    { tick: () => replication.tick(replicas, slices) },
    { tick: () => replicas.moves.tick(), gauges: () => ({ openPartitions: replicas.table.liveCount }) },
  ];
}

function coordinatorParts({ groups, transactions, shares, shareState }: Shard): ShardPart[] {
  return [
    {
      ...machineEvents(groups),
      topicsDeleted: (topics) => groups.topicsDeleted(topics),
      gauges: () => countGroups(groups),
      close: () => groups.close(),
    },
    {
      ...machineEvents(transactions.machines),
      tick: () => transactions.tick(),
      leadersChanged: () => transactions.leadersChanged(),
      close: () => transactions.close(),
    },
    { tick: () => shares.tick(), gauges: () => shares.gauges(), close: () => shares.close() },
    {
      ...machineEvents(shareState.machines),
      topicsDeleted: (topics) => shareState.machines.topicsDeleted(topics),
      close: () => shareState.close(),
    },
  ];
}

function lastParts({ monitoring, replication, sasl, config, access }: Shard): ShardPart[] {
  const { fetchers } = replication;
  const prepareSasl = (): void => sasl?.prepare(config.effective.brokerListeners);
  return [
    { logsFound: prepareSasl, configChanged: prepareSasl },
    { close: () => monitoring.close() },
    { close: () => access.events?.close() },
    {
      gauges: () => ({ replicaMaxLag: fetchers?.maxLag() ?? 0, stalledReplicas: replication.ownStalledReplicas() }),
      close: () => fetchers?.close(),
    },
  ];
}

/** A coordinator has a state machine for each partition of its topic that the shard leads. */
function machineEvents(machines: Required<Pick<ShardPart, 'logsFound' | 'lead' | 'drop'>>): ShardPart {
  return {
    logsFound: () => machines.logsFound(),
    lead: (row) => machines.lead(row),
    drop: (row) => machines.drop(row),
  };
}
