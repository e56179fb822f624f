import { existsSync } from 'node:fs';
import { isLoopback } from '../base/host-address.ts';
import type { Logger } from '../base/logger.ts';
import { digests } from '../io/digests.ts';
import { javaOptions } from '../io/java-options.ts';
import { kerberos } from '../io/kerberos.ts';
import { fetchToken } from '../io/oauth-token.ts';
import { unsupportedPlugins } from '../io/unsupported-classes.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { trustStoreOfJavaOptions } from '../metadata/config/java-options.ts';
import type { ConfiguredEndpoint } from '../metadata/config/listeners.ts';
import { type EffectiveBrokerConfig, noDynamicConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import { listenerValues, usesSasl } from '../security/protocols.ts';
import { JaasError } from '../security/sasl/jaas.ts';
import { nodeClients } from '../security/sasl/node-clients.ts';
import { saslProblems } from '../security/sasl/sasl-listeners.ts';

/**
 * Finds unsupported settings that are unsafe to ignore, such as those that would leave a listener unencrypted or an
 * authorizer inactive.
 */
export function unsupported(config: BrokerConfig): string[] {
  // Classes come first, because they often explain the other problems.
  return [...unsupportedPlugins(config.originals), ...authenticationProblems(config), ...trustProblems(config)];
}

/** Anyone can get a certificate from a public CA, so such a certificate alone must not give full access. */
function trustProblems(config: BrokerConfig): string[] {
  if (config.values.text('authorizer.class.name') !== '') return [];
  const withCertificates = config.listeners.filter(({ securityProtocol }) => securityProtocol === 'SSL');
  return withCertificates.flatMap(({ listener }) => {
    const values = listenerValues(resolveBroker(config, noDynamicConfigs), listener);
    if (values.text('ssl.client.auth') !== 'required') return [];
    if (values.textOrNull('ssl.truststore.location') || values.textOrNull('ssl.truststore.certificates')) return [];
    const ofJvm = trustStoreOfJavaOptions(javaOptions());
    if (ofJvm !== null && existsSync(ofJvm.location)) return [];
    return `listener ${listener}: without a truststore or an authorizer, a client certificate from any public CA would give full access. Set ssl.truststore.location to the CAs of your clients`;
  });
}

/** Settings that keep clients from authenticating to this node, or this node from authenticating to others. */
function authenticationProblems(config: BrokerConfig): string[] {
  const effective = resolveBroker(config, noDynamicConfigs);
  const found = config.listeners
    .filter(({ securityProtocol }) => usesSasl(securityProtocol))
    .flatMap(({ listener }) => saslProblems(effective, listener, kerberos));
  const [controllers = ''] = config.controllerListenerNames;
  for (const listenerName of config.isBroker ? [config.interBrokerListenerName, controllers] : [controllers]) {
    try {
      nodeClients({ config: effective, listenerName, digests, fetchToken, kerberos });
    } catch (error) {
      if (!(error instanceof JaasError)) throw error;
      found.push(error.message);
    }
  }
  return found;
}

/** Listeners that other machines can reach, and that do not ask clients to authenticate. */
export function unauthenticatedListeners(config: BrokerConfig): ConfiguredEndpoint[] {
  const effective = resolveBroker(config, noDynamicConfigs);
  return config.listeners.filter((endpoint) => isUnauthenticated(effective, endpoint));
}

export function isUnauthenticated(effective: EffectiveBrokerConfig, endpoint: ConfiguredEndpoint): boolean {
  const { listener, host, securityProtocol } = endpoint;
  if (isLoopback(host) || usesSasl(securityProtocol)) return false;
  return securityProtocol !== 'SSL' || listenerValues(effective, listener).text('ssl.client.auth') !== 'required';
}

/** Warns about an unauthenticated listener, unless an authorizer limits what its clients may do. */
export function warnAboutAccess(config: BrokerConfig, { listener, host }: ConfiguredEndpoint, logger: Logger): void {
  if (config.values.text('authorizer.class.name') !== '') return;
  logger.warn(
    { listener, host },
    'any client that reaches this listener has full access, because authentication is not required',
  );
}
