/** The common environment for tests that run shards without threads. */

import { LogLevels } from '#engine/base/log-levels.ts';
import { SchemaIds } from '#engine/base/schema-ids.ts';
import { LostClients } from '#engine/broker/lost-clients.ts';
import { systemClock } from '#engine/io/clock.ts';
import { digests } from '#engine/io/digests.ts';
import { kerberos } from '#engine/io/kerberos.ts';
import { fetchToken } from '#engine/io/oauth-token.ts';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { decodeTopicConfig } from '#engine/metadata/topic-config-bytes.ts';
import { ConnectionCounts } from '#engine/net/connection-counts.ts';
import { ConnectionRate } from '#engine/net/connection-rate.ts';
import { Arena } from '#engine/ring/arena.ts';
import { Sleeper } from '#engine/ring/wait.ts';
import { QuotaCells } from '#engine/security/quota-cells.ts';
import { CleanerSlots } from '#engine/shard/partitions/cleaner-slots.ts';
import { MoveShares } from '#engine/shard/partitions/move-shares.ts';
import { allocateReplicationRates } from '#engine/shard/partitions/replication-quotas.ts';
import { HeapBudget } from '#engine/shard/shard-ingress.ts';
import { controlLinks } from '#engine/threads/control-links.ts';
import { type ForwardMessage, forwardService } from '#engine/threads/forwarding.ts';
import type { LinkMessage } from '#engine/threads/link.ts';
import { MemoryShortage } from '#engine/threads/memory-shortage.ts';
import { type LinkDescription, Mesh } from '#engine/threads/mesh.ts';
import { NodeTotal } from '#engine/threads/node-total.ts';
import { Pulse } from '#engine/threads/pulse.ts';
import type { ProcessMemory } from '#engine/threads/thread-memory.ts';
import { Turn } from '#engine/threads/turn.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { recordWalk } from '#native/record-walk.ts';
import { controlCodec } from '#workers/control-codec.ts';

const nodeConfig = parseBrokerConfig(new Map([...builtInProperties(), ['node.id', '1']])).values;

/** The startup parameters that all shards of a node share. */
export function sharedByShards(shards: number) {
  return {
    heapBudget: HeapBudget.allocate(shards),
    memoryShortage: MemoryShortage.allocate(),
    nodeTotals: NodeTotal.allocate(shards),
    cleanerSlots: CleanerSlots.allocate(),
    replicationRates: allocateReplicationRates(shards, nodeConfig),
    moveShares: MoveShares.allocate(shards),
    connectionCounts: ConnectionCounts.allocate(shards),
    connectionRate: ConnectionRate.allocate(),
    quotaCells: QuotaCells.allocate(),
    knownClients: LostClients.allocate(),
    schemaIds: SchemaIds.allocate(),
    connectionCeiling: 100_000,
    memoryBytes: 2 ** 30,
    pulses: Pulse.allocate(shards),
  };
}

/** The parts of a shard's environment that are the same in every test. */
export function codecsOfShard() {
  return {
    checksum,
    recordWalk,
    compression,
    checksAllInvariants: true,
    codec: controlCodec(),
    decodeOverrides: decodeTopicConfig,
    digests,
    fetchToken,
    kerberos,
    logLevels: LogLevels.allocate('INFO'),
    tokenChecker: () => ({ check: async () => 'no tokens are taken here' }),
  };
}

export interface CoordinatorEnd {
  /** Runs a function in one of the next turns. */
  readonly defer: (run: () => void) => void;
  /** Forwards a shard's request to the active controller. The receiver owns the message. */
  readonly forward: (message: ForwardMessage, onResponse: (body: Uint8Array | null) => void) => void;
  readonly failed: (error: unknown) => void;
}

/** The coordinator's end of the rings, on the same thread. */
export function startCoordinatorEnd(memory: ProcessMemory, { defer, forward, failed }: CoordinatorEnd) {
  const { mesh: description, arena, arenaLimits, threads } = memory.of(memory.coordinator);
  const { self } = description;
  const mesh: Mesh = new Mesh(description, {
    arena: new Arena({ ...arenaLimits, holders: threads, self, buffer: arena.buffer }),
    codec: controlCodec(),
    onControl: (thread, message) => links.get(thread)!.receive(message as LinkMessage),
  });
  // The coordinator sends no requests, so its links never use the clock.
  const links = controlLinks(mesh, systemClock);
  for (const link of links.values()) {
    link.serve(forwardService, (message, reply) =>
      forward({ ...message, body: message.body.slice() }, (body) => {
        reply(null, body);
        turn.request();
      }),
    );
  }
  const sleeper = new Sleeper(description.doorbells, self, () => turn.request());
  const turn: Turn = new Turn(mesh, sleeper, defer, () => false, failed);
  turn.request();
  return {
    renewLink(link: LinkDescription): void {
      if (mesh.renew(link) !== undefined) links.get(link.thread)!.peerStarted();
      turn.request();
    },
  };
}
