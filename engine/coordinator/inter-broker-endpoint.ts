import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import type { Endpoint } from '../metadata/image/states.ts';

const interBrokerKeys = ['inter.broker.listener.name', 'security.inter.broker.protocol'] as const;

/**
 * A broker's inter-broker endpoint. Its other listeners may be advertised to networks that this node cannot reach.
 * Undefined if the broker has several listeners and this controller-only node has no inter-broker listener configured.
 */
export function interBrokerEndpoint(config: BrokerConfig, endpoints: readonly Endpoint[]): Endpoint | undefined {
  if (endpoints.length === 1) return endpoints[0];
  const isKnown = config.isBroker || interBrokerKeys.some((key) => config.originals.has(key));
  return isKnown ? endpoints.find(({ name }) => name === config.interBrokerListenerName) : undefined;
}
