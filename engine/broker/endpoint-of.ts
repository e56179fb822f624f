import type { BrokerView, EndpointView } from '../metadata/delta.ts';

/** The address of a broker for clients of `listener`: that of the broker's listener of the same name. */
export function endpointOf(broker: BrokerView, listener: string): EndpointView | undefined {
  return broker.endpoints.find((endpoint) => endpoint.listener === listener);
}
