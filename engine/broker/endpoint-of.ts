import type { BrokerView, EndpointView } from '../metadata/delta.ts';

/** A broker's address for clients of `listener`, taken from its listener of the same name. */
export function endpointOf(broker: BrokerView, listener: string): EndpointView | undefined {
  return broker.endpoints.find((endpoint) => endpoint.listener === listener);
}
