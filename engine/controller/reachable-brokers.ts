import type { NodeId, Offset } from '../base/brands.ts';
import type { Clock, Timer } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { BrokerState } from '../metadata/image/states.ts';

/** Probes the broker's port. The result is false if the connection is refused, and null if it is inconclusive. */
export type IsListening = (broker: BrokerState, onResponse: (isListening: boolean | null) => void) => void;

export const unknownReachability: IsListening = (_broker, onResponse) => onResponse(null);

export interface ReachableBrokersOptions {
  /** This node, which need not be checked. */
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isListening: IsListening;
}

/** A broker opens its ports around the time that it is unfenced, or later on a busy machine. */
const initialBackoffMs = 50;
/** The multiplier is small, so that a broker is probed soon after its ports open. */
const backoffMultiplier = 1.25;
/** These attempts span more than two and a half minutes. */
const maxTries = 30;

interface ProbeState {
  readonly epoch: Offset;
  isReached: boolean;
  timer: Timer | null;
}

/**
 * The brokers to which this node has connected since they registered. For these, a refused connection means that the
 * process is gone. For others it means nothing: a firewall may refuse, or the address may belong to another machine in
 * this network.
 */
export class ReachableBrokers {
  readonly #options: ReachableBrokersOptions;
  readonly #known = new Map<NodeId, ProbeState>();

  constructor(options: ReachableBrokersOptions) {
    this.#options = options;
  }

  /** Updates the broker list, and probes newly registered, unfenced brokers. */
  update(brokers: ReadonlyMap<NodeId, BrokerState>): void {
    for (const id of this.#known.keys()) if (!brokers.has(id)) this.#forget(id);
    for (const broker of brokers.values()) {
      const { id, epoch, fenced } = broker;
      if (fenced || id === this.#options.nodeId || this.#known.get(id)?.epoch === epoch) continue;
      this.#forget(id);
      const known = { epoch, isReached: false, timer: null };
      this.#known.set(id, known);
      this.#tryToReach(broker, known, 1, initialBackoffMs);
    }
  }

  readonly isListening: IsListening = (broker, onResponse) => {
    const known = this.#known.get(broker.id);
    if (known?.epoch === broker.epoch && known.isReached) this.#options.isListening(broker, onResponse);
    else onResponse(null);
  };

  close(): void {
    for (const id of this.#known.keys()) this.#forget(id);
  }

  #forget(id: NodeId): void {
    this.#known.get(id)?.timer?.cancel();
    this.#known.delete(id);
  }

  #tryToReach(broker: BrokerState, known: ProbeState, tries: number, pauseMs: number): void {
    const { clock, logger, isListening } = this.#options;
    known.timer = clock.schedule(pauseMs, () => {
      isListening(broker, (isThere) => {
        // The broker was removed while the probe was in flight.
        if (this.#known.get(broker.id) !== known) return;
        const { id: brokerId, epoch } = broker;
        if (isThere === true) {
          known.isReached = true;
          logger.info(
            { brokerId, epoch },
            'a broker is reachable: if its process exits, it will be fenced immediately',
          );
        } else if (tries < maxTries) this.#tryToReach(broker, known, tries + 1, pauseMs * backoffMultiplier);
        else
          logger.info(
            { brokerId, epoch },
            'a broker is unreachable: if its process exits, it will be fenced when its session expires',
          );
      });
    });
  }
}
