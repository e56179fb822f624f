import type { Digests } from '../../base/digests.ts';
import type { ConfigValues } from '../../metadata/config/values.ts';
import { listenerValues, protocolOf, usesSasl } from '../protocols.ts';
import { JaasError } from './jaas.ts';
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
  /** Another node rejected the last authentication attempt. */
  readonly wasRefused?: boolean;
}

/** How this node authenticates to other nodes; undefined if their listener does not use SASL. Throws JaasError. */
export function nodeClients({
  config,
  listenerName,
  digests,
  fetchToken,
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
    return saslClients({ mechanism, jaas, digests, fetchToken: (options) => fetchToken(values, options, wasRefused) });
  } catch (error) {
    if (!(error instanceof JaasError)) throw error;
    throw new JaasError(`${key}, for the listener ${listenerName} of other nodes: ${error.message}`);
  }
}
