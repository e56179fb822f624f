import { parseAddresses } from '#client/addresses.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { digests } from '#engine/io/digests.ts';
import { kerberos } from '#engine/io/kerberos.ts';
import { fetchToken } from '#engine/io/oauth-token.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { listenerValues, protocolOf, usesTls } from '#engine/security/protocols.ts';
import { localClients, nodeClients, ownService } from '#engine/security/sasl/node-clients.ts';
import { textsOf, tlsSettings } from '#engine/security/tls-settings.ts';
import type { RemoteTask } from '#engine/threads/remote-task.ts';

/** How the remote thread connects to the cluster. Throws JaasError. */
export function remoteConnection(task: RemoteTask): ConnectSettings {
  const clientId = `__remote_log_metadata_client_${parseBrokerConfig(task.properties).nodeId}`;
  return brokerConnection(task, clientId, withClientKeys(task.properties, task.listener));
}

/** Connects to the cluster as this broker does on the task's listener. Throws JaasError. */
export function brokerConnection(
  { properties, listener, address }: RemoteTask,
  clientId: string,
  clientProperties = properties,
): ConnectSettings {
  const config = resolveBroker(parseBrokerConfig(clientProperties), noDynamicConfigs);
  const clients = nodeClients({ config, listenerName: listener, digests, fetchToken, kerberos });
  const own = ownService(resolveBroker(parseBrokerConfig(properties), noDynamicConfigs), listener);
  const tls = async () => {
    const { loadMaterial } = await import('#engine/io/tls/load-material.ts');
    return loadMaterial(tlsSettings(textsOf(listenerValues(config, listener))));
  };
  return {
    bootstrap: address,
    clientId,
    authenticate: localClients(clients, own, parseAddresses(address)[0]!.host),
    tls: usesTls(protocolOf(config.fixed.protocolMap, listener)) ? tls : undefined,
  };
}

/** On a listener configured for this purpose, the client's `ssl.` and `sasl.` configs take precedence. */
function withClientKeys(properties: ReadonlyMap<string, string>, listener: string): ReadonlyMap<string, string> {
  const { values } = parseBrokerConfig(properties);
  if (values.textOrNull('remote.log.metadata.manager.listener.name') === null) return properties;
  const prefix = `${values.text('remote.log.metadata.manager.impl.prefix')}remote.log.metadata.common.client.`;
  const mechanismKey = 'sasl.mechanism.inter.broker.protocol';
  const mechanism = properties.get(`${prefix}sasl.mechanism`) ?? values.text(mechanismKey);
  const ofListener = `listener.name.${listener.toLowerCase()}.`;
  const changed = new Map(properties).set(`${ofListener}${mechanismKey}`, mechanism);
  for (const [name, value] of properties) {
    const key = name.startsWith(prefix) ? name.slice(prefix.length) : '';
    if (key.startsWith('ssl.')) changed.set(ofListener + key, value);
    else if (key.startsWith('sasl.')) changed.set(`${ofListener}${mechanism.toLowerCase()}.${key}`, value);
  }
  return changed;
}
