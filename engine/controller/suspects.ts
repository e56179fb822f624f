import type { NodeId } from '../base/brands.ts';
import type { Clock, Timer } from '../base/clock.ts';
import type { BrokerState } from '../metadata/image/states.ts';
import type { IsListening } from './reachable-brokers.ts';

export interface SuspectsOptions {
  readonly clock: Clock;
  readonly isListening: IsListening;
  /**
   * Whether the broker must still be checked: its registration is the same, it is unfenced, and it sent nothing since
   * that time.
   */
  isSilent(broker: BrokerState, sinceMs: number): boolean;
  /** The broker's process no longer exists. */
  gone(broker: BrokerState): void;
}

/** The delay before each probe, in milliseconds. The kernel closes a dead process's sockets one by one. */
const pausesMs: readonly number[] = [0, 50, 100, 250, 500];
/**
 * The number of consecutive refused connections that is needed, because a listener that is being reopened also refuses
 * them.
 */
export const connectFailuresNeeded = 2;

/**
 * Brokers that may have died: their connection is gone, or the controller has just become active and has not heard from
 * them. The port of a running process accepts connections. If it refuses them, the controller need not wait for the end
 * of the broker's session.
 */
export class Suspects {
  readonly #options: SuspectsOptions;
  readonly #timers = new Map<NodeId, Timer>();

  constructor(options: SuspectsOptions) {
    this.#options = options;
  }

  suspect(broker: BrokerState): void {
    if (!this.#timers.has(broker.id)) this.#probeAgain(broker, this.#options.clock.monotonicMs(), 0, 0);
  }

  close(): void {
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
  }

  #probeAgain(broker: BrokerState, sinceMs: number, asked: number, connectFailures: number): void {
    const { clock, isListening, isSilent, gone } = this.#options;
    if (asked === pausesMs.length) {
      this.#timers.delete(broker.id);
      return;
    }
    const timer = clock.schedule(pausesMs[asked], () => {
      if (!isSilent(broker, sinceMs)) {
        this.#timers.delete(broker.id);
        return;
      }
      isListening(broker, (isThere) => {
        // The check was ended, or started again, while the probe was in flight.
        if (this.#timers.get(broker.id) !== timer) return;
        const refused = isThere === false ? connectFailures + 1 : 0;
        if (refused < connectFailuresNeeded) {
          this.#probeAgain(broker, sinceMs, asked + 1, refused);
          return;
        }
        this.#timers.delete(broker.id);
        if (isSilent(broker, sinceMs)) gone(broker);
      });
    });
    this.#timers.set(broker.id, timer);
  }
}
