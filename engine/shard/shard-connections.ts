import { limits } from '../base/limits.ts';
import { loggerOf } from '../base/logger.ts';
import { Dispatcher } from '../broker/dispatch.ts';
import { brokerHandlers } from '../broker/handlers/table.ts';
import type { BrokerServices } from '../broker/services.ts';
import { adoptShareSession, takeShareSessions } from '../broker/share/open-session.ts';
import { Connections } from '../connections/connections.ts';
import type { ConnectionMoves } from '../connections/moved-connection.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { ConnectionCounts } from '../net/connection-counts.ts';
import type { MemoryShortage } from '../threads/memory-shortage.ts';
import type { Pulse } from '../threads/pulse.ts';
import type { ShardAccess } from './shard-access.ts';
import type { ShardConfig } from './shard-config.ts';
import type { ShardIngress } from './shard-ingress.ts';
import type { ShardEnvironment, ShardStart } from './shard-start.ts';

/** The parts of a shard that its connections use. */
export interface ConnectionParts {
  readonly start: ShardStart;
  readonly environment: ShardEnvironment;
  readonly config: ShardConfig;
  readonly access: ShardAccess;
  readonly metrics: Metrics;
  readonly pulse: Pulse;
  readonly shortage: MemoryShortage;
  readonly memory: ShardIngress;
  readonly services: BrokerServices;
  readonly requestTurn: () => void;
  readonly ensureTurn: () => void;
}

/** Creates a shard's connections, with their limits and request handlers. */
export function shardConnections(parts: ConnectionParts): Connections {
  const { config, access, shortage, services, memory, metrics, pulse, requestTurn } = parts;
  const { clock, clientLog, random, wrapHandler } = parts.environment;
  const rows = brokerHandlers(services).map((handler) => wrapHandler?.(handler, services) ?? handler);
  const logger = loggerOf(clientLog, 'kafka.network');
  const { lostClients, quotas, trafficSample } = services;
  return new Connections({
    memory,
    dispatcher: new Dispatcher({ rows, logger, lostClients, quotas, trafficSample }),
    clock,
    logger,
    metrics,
    counts: connectionCounts(parts),
    random,
    pulse,
    requestsAtOnce: Math.max(
      1,
      Math.ceil(config.effective.values.number('queued.max.requests') / services.placement.homeShards),
    ),
    idleMs: () => config.number('connections.max.idle.ms'),
    isOfBrokers: (listenerName) => config.isOfBrokers(listenerName),
    delayMs: (address, listener) => access.delayMs(address, listener),
    listenerLimit: (name) => config.listeners.of(name).maxConnections,
    authorizer: access.authorizer,
    sasl: services.logins.sasl,
    isMemoryShort: () => shortage.isActive,
    requestTurn,
    ensureTurn: parts.ensureTurn,
    moves: connectionMoves(parts),
  });
}

function connectionCounts({ start, config, services }: ConnectionParts): ConnectionCounts {
  return new ConnectionCounts(start.connectionCounts, services.shard, () => ({
    maxConnections: config.number('max.connections'),
    maxConnectionsPerIp: config.number('max.connections.per.ip'),
    perIpOverrides: config.perIpOverrides,
    ceiling: start.connectionCeiling,
    keptForBrokers: config.hasDedicatedBrokerListener
      ? Math.ceil(start.connectionCeiling * limits.connectionShareOfBrokers)
      : 0,
    maxWaiting: limits.waitingConnections,
  }));
}

function connectionMoves({ start, environment, services }: ConnectionParts): ConnectionMoves | undefined {
  const { giveConnection: give, sharedMs, defer, clock } = environment;
  if (give === undefined || start.shards === 1) return undefined;
  return {
    self: start.memory.mesh.self,
    shards: start.shards,
    sharedMs,
    defer,
    give,
    takeSessions: (peer) => ({
      fetch: services.fetchSessions.takeSessionsOf(peer.id),
      share: takeShareSessions(peer, services),
    }),
    adoptSessions: (peer, { fetch, share }) => {
      for (const session of fetch) services.fetchSessions.adopt(session, clock.monotonicMs(), peer.id);
      for (const session of share) adoptShareSession(session, peer, services);
    },
  };
}
