import { supportsReusePort } from '../io/net/bind-probe.ts';
import { type HeldPort, holdPort } from '../io/net/held-port.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { withChosenPorts } from '../metadata/config/chosen-ports.ts';
import type { ConfiguredEndpoint } from '../metadata/config/listeners.ts';

/**
 * The ephemeral ports of listeners configured with port 0. A node registers its addresses before it opens its
 * listeners, so the ports are reserved until then.
 */
export class ChosenPorts {
  private readonly held: Map<string, HeldPort>;

  constructor(held: Map<string, HeldPort>) {
    this.held = held;
  }

  /** Adds a port that was held before the configuration was known. */
  hold(listener: string, port: HeldPort): void {
    this.held.set(listener, port);
  }

  /** Whether this listener's port is reserved for this node. */
  holds({ listener }: ConfiguredEndpoint): boolean {
    return this.held.has(listener);
  }

  /**
   * Releases the reservations once the listeners are open, or just before a single thread binds the ports exclusively.
   */
  release(endpoints: readonly ConfiguredEndpoint[]): void {
    for (const { listener } of endpoints) {
      this.held.get(listener)?.release();
      this.held.delete(listener);
    }
  }
}

/** Assigns ephemeral ports to listeners with port 0, and returns the updated configuration. Rejects with BindError. */
export async function choosePorts(config: BrokerConfig): Promise<{ config: BrokerConfig; ports: ChosenPorts }> {
  const held = new Map<string, HeldPort>();
  const ports = new ChosenPorts(held);
  const open = config.listeners.filter(({ port }) => port === 0);
  if (open.length > 0) {
    const reusePort = await supportsReusePort();
    try {
      for (const { listener, host } of open) held.set(listener, await holdPort(host, reusePort));
    } catch (error) {
      ports.release(open);
      throw error;
    }
  }
  const numbers = new Map([...held].map(([listener, { port }]) => [listener, port]));
  return { config: withChosenPorts(config, numbers), ports };
}
