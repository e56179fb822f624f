/** Asks brokers whether they are the nodes that the metadata names (KIP-1242). */
import { backoffDelayMs } from '#engine/base/backoff.ts';
import { rpcLimits } from '#engine/base/limits.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { type NodeIdentity, wrongPeerText } from '#engine/protocol/identity-check.ts';
import type { KnownBroker } from './broker.ts';
import { NoResponse } from './errors.ts';
import { monotonicMs } from './timers.ts';

/**
 * - none: brokers are not asked.
 * - lenient: a broker that rejects the check is refused if its metadata names another cluster. Otherwise a proxy may have
 *   changed the IDs, which looks the same as stale DNS, so the connection is used, and is replaced soon.
 * - strict: a broker that rejects the check is refused.
 */
export type IdentityCheck = 'none' | 'lenient' | 'strict';

/** The checks of one pool of connections. */
export class PeerChecks {
  private readonly mode: IdentityCheck;
  /** Until when a connection may stand for a node. Behind a proxy, it can stand for several. */
  private readonly expiries = new WeakMap<KnownBroker, Map<string, Promise<number>>>();
  /** Consecutive rejections by node ID. Behind a proxy they never end, so each connection is kept for longer. */
  private readonly rejectionCounts = new Map<number, number>();

  constructor(mode: IdentityCheck) {
    this.mode = mode;
  }

  /**
   * Closes a connection that may lead to another node once it is old and idle, so that the name is resolved again.
   * Throws NoResponse, with `unreachable` if the broker is refused.
   */
  async check(broker: KnownBroker, identity: NodeIdentity): Promise<void> {
    if (!this.expiries.has(broker)) this.expiries.set(broker, new Map());
    const [expiries, key] = [this.expiries.get(broker)!, `${identity.nodeId} ${identity.clusterId}`];
    if (!expiries.has(key)) {
      const expiry = this.maxAgeMs(broker, identity).then((ageMs) => monotonicMs() + ageMs);
      expiries.set(key, expiry);
    }
    if ((await expiries.get(key)!) <= monotonicMs()) broker.connection.closeIfIdle();
  }

  private async maxAgeMs(broker: KnownBroker, identity: NodeIdentity): Promise<number> {
    const { suspectedMaxAgeMs, uncheckedMaxAgeMs } = rpcLimits;
    try {
      const outcome = await broker.checkIdentity(identity);
      if (outcome !== 'rejected') {
        this.rejectionCounts.delete(identity.nodeId);
        return outcome === 'accepted' ? Number.POSITIVE_INFINITY : uncheckedMaxAgeMs;
      }
      if (this.mode === 'strict' || (await clusterIdOf(broker)) !== identity.clusterId)
        throw new NoResponse('unreachable', `${broker.connection.peer}: ${wrongPeerText(identity)}`);
    } catch (error) {
      broker.connection.disconnect('the identity check failed');
      throw error;
    }
    const count = this.rejectionCounts.get(identity.nodeId) ?? 0;
    this.rejectionCounts.set(identity.nodeId, count + 1);
    return backoffDelayMs(suspectedMaxAgeMs, uncheckedMaxAgeMs, count);
  }
}

async function clusterIdOf(broker: KnownBroker): Promise<string | null> {
  return (await broker.call(apiKey.Metadata, { topics: [], allowAutoTopicCreation: false })).clusterId;
}
