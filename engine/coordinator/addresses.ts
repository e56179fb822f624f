import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { choosePorts } from './chosen-ports.ts';
import { withAdvertisedHosts, withResolvedOverrides } from './machine-name.ts';

/** Completes the configuration with resolved host names and ephemeral ports. Rejects with ConfigError or BindError. */
export async function withAddresses(config: BrokerConfig): ReturnType<typeof choosePorts> {
  return choosePorts(await withResolvedOverrides(await withAdvertisedHosts(config)));
}
