import { isLoopback } from '../base/host-address.ts';
import type { Logger } from '../base/logger.ts';
import { digests } from '../io/digests.ts';
import { javaOptions } from '../io/java-options.ts';
import { kerberos } from '../io/kerberos.ts';
import { fetchToken } from '../io/oauth-token.ts';
import { unsupportedPlugins } from '../io/unsupported-classes.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { strimziValidator } from '../metadata/config/guard-classes.ts';
import { systemProperties } from '../metadata/config/java-options.ts';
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
  return [...unsupportedPlugins(config.originals), ...strimziOverrides(config), ...authenticationProblems(config)];
}

/** In Strimzi's handler, variables and system properties override the login module, and may be stricter. */
function strimziOverrides({ originals }: BrokerConfig): string[] {
  if (!originals.values().some((value) => value.trim() === strimziValidator)) return [];
  const names = [...Object.keys(process.env), ...systemProperties(javaOptions()).keys()];
  const overrides = names.filter((name) =>
    /^oauth[._](check|custom|fallback|introspection|jwks|username|valid)/i.test(name),
  );
  if (overrides.length === 0) return [];
  return [`${overrides.join(', ')}: Strimzi's options are read only from sasl.jaas.config, so move them there`];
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
