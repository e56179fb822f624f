import { type Logger, loggerOf } from '../base/logger.ts';
import { SchemaIds } from '../base/schema-ids.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import type { ConfiguredHttpListener } from '../metadata/config/http-listeners.ts';
import type { ConfiguredEndpoint } from '../metadata/config/listeners.ts';
import { noDynamicConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import { listenerValues, usesSasl, usesTls } from '../security/protocols.ts';
import type { CallerPeer, GatewayPeer, GatewayTask } from '../threads/gateway-task.ts';
import { HttpThread } from './http-thread.ts';
import type { NodeOptions } from './node-options.ts';
import type { ShardFailures } from './shard-failures.ts';
import { millraceVersion } from './version.ts';

type GatewayOptions = Pick<NodeOptions, 'config' | 'properties' | 'gatewayEntry'> & { readonly logger: Logger };

/**
 * Creates the gateway thread, which serves HTTP as a client of the broker and loads schemas for validation. Returns
 * undefined on a controller-only node.
 */
export function gatewayThread(
  options: GatewayOptions,
  { metrics: threads, schemaIds }: Pick<ShardFailures, 'metrics' | 'schemaIds'>,
  incarnationId: () => string,
): HttpThread | undefined {
  const { config, properties, gatewayEntry: entry, logger } = options;
  const { gatewayListeners: listeners, brokerListeners } = config;
  const interBrokerListener = brokerListeners.find(({ listener }) => listener === config.interBrokerListenerName);
  if (entry === undefined || !config.isBroker || interBrokerListener === undefined) return undefined;
  const task = (served: readonly ConfiguredHttpListener[]): GatewayTask => ({
    properties,
    ofBrokers: peerOf(interBrokerListener),
    ofCallers: listenersForCallers(config),
    incarnationId: incarnationId(),
    listeners: served.map(({ isDefault: _, ...listener }) => listener),
    hosts: {
      allowed: allowedHosts(config),
      isOpen: !brokerListeners.some(({ securityProtocol }) => usesSasl(securityProtocol)),
    },
    version: millraceVersion(),
    threads,
    schemaIds,
  });
  return new HttpThread({
    name: 'gateway',
    listeners,
    entry,
    logger: loggerOf(logger, 'millrace.gateway'),
    task,
    whenNeeded: () => new SchemaIds(schemaIds).whenWanted(),
    heapMb: 512,
    served: (addresses) =>
      addresses.length === 0
        ? 'loading schemas for topics with schema validation'
        : `console, schema registry and REST proxy on ${addresses.join(', ')}`,
    notServed: 'the console, the schema registry and the REST proxy are not served',
    key: 'millrace.http.listeners',
  });
}

/** Additional host names that the HTTP servers accept. */
export function allowedHosts({ values }: BrokerConfig): string[] {
  return values.list('millrace.http.allowed.hosts').map((host) => host.toLowerCase());
}

/**
 * The SASL listeners, if there are any, so that callers of the gateway authenticate too; otherwise one open listener.
 * Callers have no certificates.
 */
export function listenersForCallers(config: BrokerConfig): CallerPeer[] {
  const effective = resolveBroker(config, noDynamicConfigs);
  const withSasl = config.brokerListeners.filter(({ securityProtocol }) => usesSasl(securityProtocol));
  const needsNoCertificate = ({ listener, securityProtocol }: ConfiguredEndpoint): boolean =>
    !usesTls(securityProtocol) || listenerValues(effective, listener).text('ssl.client.auth') !== 'required';
  if (withSasl.length === 0) {
    const open = config.brokerListeners.filter(needsNoCertificate);
    const chosen = open.find(({ securityProtocol }) => securityProtocol === 'PLAINTEXT') ?? open[0];
    return chosen === undefined ? [] : [{ ...peerOf(chosen), mechanisms: [] }];
  }
  return withSasl.filter(needsNoCertificate).flatMap((endpoint, index) => {
    const enabled = listenerValues(effective, endpoint.listener).list('sasl.enabled.mechanisms');
    // If a client listener comes first, the gateway must not expose the inter-broker listener's password logins.
    const isInternal = index > 0 && endpoint.listener === config.interBrokerListenerName;
    const mechanisms = enabled.filter((each) => !isInternal || each === 'OAUTHBEARER');
    return mechanisms.length === 0 ? [] : [{ ...peerOf(endpoint), mechanisms }];
  });
}

function peerOf({ listener, host, port }: ConfiguredEndpoint): GatewayPeer {
  const own = ['', '0.0.0.0', '::'].includes(host) ? '127.0.0.1' : host;
  return { listener, address: `${own.includes(':') ? `[${own}]` : own}:${port}` };
}
