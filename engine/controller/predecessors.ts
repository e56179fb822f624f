import type { NodeId, Offset } from '../base/brands.ts';
import type { Clock } from '../base/clock.ts';
import type { BrokerState } from '../metadata/image/states.ts';
import type { IsListening } from './reachable-brokers.ts';
import { connectFailuresNeeded } from './suspects.ts';

export interface PredecessorsOptions {
  readonly clock: Clock;
  readonly isListening: IsListening;
  /** broker.session.timeout.ms */
  readonly sessionTimeoutMs: number;
  /** Whether the registration is still in force, and the broker sent nothing since that time. */
  isSilent(broker: BrokerState, sinceMs: number): boolean;
  /** The broker's process is dead, so its id is free. */
  gone(broker: BrokerState): void;
}

interface Claim {
  readonly epoch: Offset;
  connectFailures: number;
  isAsking: boolean;
}

/** A live broker sends more than one heartbeat in this fraction of the session timeout. */
const quietPart = 1 / 3;

/**
 * Registrations whose broker id a new process claims. After all nodes of a cluster died at once, no controller has a
 * connection whose loss would show that. A predecessor counts as dead if its port refuses connections and it sends no
 * heartbeats. One sign alone is not enough: a firewall may refuse connections, and a new active controller has not
 * heard from any broker yet.
 */
export class Predecessors {
  readonly #options: PredecessorsOptions;
  readonly #claims = new Map<NodeId, Claim>();

  constructor(options: PredecessorsOptions) {
    this.#options = options;
  }

  /**
   * Called for each of the new process's frequent rejected registrations. Each call probes the predecessor's port once.
   */
  claimed(broker: BrokerState): void {
    const { id, epoch } = broker;
    const known = this.#claims.get(id);
    const claim = known?.epoch === epoch ? known : { epoch, connectFailures: 0, isAsking: false };
    this.#claims.set(id, claim);
    if (claim.isAsking) return;
    claim.isAsking = true;
    const { clock, sessionTimeoutMs, isListening, isSilent, gone } = this.#options;
    isListening(broker, (isThere) => {
      claim.isAsking = false;
      claim.connectFailures = isThere === false ? claim.connectFailures + 1 : 0;
      if (
        claim.connectFailures < connectFailuresNeeded ||
        !isSilent(broker, clock.monotonicMs() - sessionTimeoutMs * quietPart)
      )
        return;
      this.#claims.delete(id);
      gone(broker);
    });
  }
}
