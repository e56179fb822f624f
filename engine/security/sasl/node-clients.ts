import type { Digests } from '../../base/digests.ts';
import type { ConfigValues } from '../../metadata/config/values.ts';
import { listenerValues, protocolOf, usesSasl } from '../protocols.ts';
import { JaasError } from './jaas.ts';
import type { Kerberos } from './kerberos.ts';
import { kerberosOptions, serviceNameKey } from './kerberos-settings.ts';
import { type SaslClients, saslClients } from './sasl-clients.ts';
import type { SaslConfig } from './sasl-listeners.ts';

export interface NodeClientsOptions {
  readonly config: SaslConfig;
  /** The listener of the other nodes. */
  readonly listenerName: string;
  readonly digests: Digests;
  /** Fetches a token for OAUTHBEARER. */
  readonly fetchToken: (
    values: ConfigValues,
    options: ReadonlyMap<string, string>,
    wasRefused?: boolean,
  ) => Promise<string>;
  readonly kerberos: Kerberos;
  /** Another node rejected the last authentication attempt. */
  readonly wasRefused?: boolean;
}

/** How this node authenticates to other nodes; undefined if their listener does not use SASL. Throws JaasError. */
export function nodeClients({
  config,
  listenerName,
  digests,
  fetchToken,
  kerberos,
  wasRefused,
}: NodeClientsOptions): SaslClients | undefined {
  const { fixed } = config;
  if (!usesSasl(protocolOf(fixed.protocolMap, listenerName))) return undefined;
  const isOfController = fixed.controllerListenerNames.includes(listenerName);
  const key = isOfController ? 'sasl.mechanism.controller.protocol' : 'sasl.mechanism.inter.broker.protocol';
  const mechanism = listenerValues(config, listenerName).text(key);
  const values = listenerValues(config, listenerName, mechanism);
  const jaas = values.textOrNull('sasl.jaas.config');
  try {
    return saslClients({
      mechanism,
      jaas,
      digests,
      fetchToken: (options) => fetchToken(values, options, wasRefused),
      kerberos,
      serviceName: values.textOrNull(serviceNameKey),
      wasRefused,
    });
  } catch (error) {
    if (!(error instanceof JaasError)) throw error;
    throw new JaasError(`${key}, for the listener ${listenerName} of other nodes: ${error.message}`);
  }
}

/**
 * The name and host in a listener's own Kerberos principal; undefined without one. A node's gateway and remote thread
 * reach the listener at the address that it binds, such as 127.0.0.1, which no principal names. Throws JaasError.
 */
export function ownService(config: SaslConfig, listenerName: string): { name: string; host: string } | undefined {
  const values = listenerValues(config, listenerName, 'GSSAPI');
  if (!usesSasl(protocolOf(config.fixed.protocolMap, listenerName))) return undefined;
  if (!values.list('sasl.enabled.mechanisms').includes('GSSAPI')) return undefined;
  const principal = kerberosOptions(values.textOrNull('sasl.jaas.config')).get('principal') ?? '';
  const [, name, host] = /^([^/@]+)\/([^/@]+)/.exec(principal) ?? [];
  return name === undefined || host === undefined ? undefined : { name, host };
}

/**
 * Adapts SASL for a client that bootstraps from this node's own listener on `ownHost`. `own` is the result of
 * `ownService`.
 */
export function localClients(
  clients: SaslClients | undefined,
  own: ReturnType<typeof ownService>,
  ownHost: string,
): SaslClients | undefined {
  return clients && own ? (host) => clients(host === ownHost ? own.host : host) : clients;
}
