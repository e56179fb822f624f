import { lookup, lookupService } from 'node:dns/promises';
import { hostname } from 'node:os';
import { addressBytes } from '../base/host-address.ts';
import { addressOfHost } from '../io/net/host-lookup.ts';
import { type BrokerConfig, withMachineName } from '../metadata/config/broker-config.ts';
import { ConfigError } from '../metadata/config/types.ts';

/** The configuration with a host in every advertised address. */
export async function withAdvertisedHosts(config: BrokerConfig): Promise<BrokerConfig> {
  const advertised = [...config.advertisedBrokerListeners, ...config.advertisedControllerListeners];
  return advertised.some(({ host }) => host === '') ? withMachineName(config, await canonicalHostName()) : config;
}

/**
 * Adds the resolved addresses of the hosts in `max.connections.per.ip.overrides`. Throws ConfigError for an unknown
 * host.
 */
export async function withResolvedOverrides(config: BrokerConfig): Promise<BrokerConfig> {
  const overrides = new Map(config.maxConnectionsPerIpOverrides);
  for (const [host, count] of config.maxConnectionsPerIpOverrides) {
    if (addressBytes(host) !== null) continue;
    try {
      overrides.set(await addressOfHost(host), count);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      throw new ConfigError(
        `max.connections.per.ip.overrides contains a host that cannot be resolved: ${host} (${why})`,
      );
    }
  }
  return { ...config, maxConnectionsPerIpOverrides: overrides };
}

/** Finds this machine's name by reverse DNS, like Java's getCanonicalHostName. */
async function canonicalHostName(): Promise<string> {
  const name = hostname();
  try {
    const { address } = await lookup(name);
    return (await lookupService(address, 0)).hostname;
  } catch {
    // The lookup failed, so fall back to the local host name.
    return name;
  }
}

/** Whether the host is one of this machine's own names, or an address that its controller listens on. */
export function isThisMachine(host: string, config: BrokerConfig): boolean {
  const own = [...config.controllerListeners, ...config.advertisedControllerListeners].map((one) => one.host);
  return ['localhost', '127.0.0.1', '::1', hostname(), ...own].includes(host);
}
