import type { BrokerConfig } from './broker-config.ts';
import type { ConfiguredEndpoint } from './listeners.ts';

/**
 * Replaces port 0 with the assigned ephemeral ports. An advertised address gets its listener's port. This node's own
 * entry among the voters or bootstrap servers gets the controller's advertised port.
 *
 * @param ports the assigned ports by listener name.
 */
export function withChosenPorts(config: BrokerConfig, ports: ReadonlyMap<string, number>): BrokerConfig {
  const bound = config.listeners.map((one) => withPort(one, ports));
  const portOf = new Map(bound.map(({ listener, port }) => [listener, port]));
  const advertisedControllerListeners = config.advertisedControllerListeners.map((one) => withPort(one, portOf));
  const ownPort = advertisedControllerListeners[0]?.port ?? 0;
  const named = <T extends { readonly port: number }>(one: T): T => (one.port === 0 ? { ...one, port: ownPort } : one);
  return {
    ...config,
    listeners: bound,
    brokerListeners: config.brokerListeners.map((one) => withPort(one, ports)),
    controllerListeners: config.controllerListeners.map((one) => withPort(one, ports)),
    advertisedBrokerListeners: config.advertisedBrokerListeners.map((one) => withPort(one, portOf)),
    advertisedControllerListeners,
    voters: config.voters.map((voter) => (voter.nodeId === config.nodeId ? named(voter) : voter)),
    bootstrapServers: config.bootstrapServers.map(named),
  };
}

function withPort(endpoint: ConfiguredEndpoint, ports: ReadonlyMap<string, number>): ConfiguredEndpoint {
  return endpoint.port === 0 ? { ...endpoint, port: ports.get(endpoint.listener) ?? 0 } : endpoint;
}
