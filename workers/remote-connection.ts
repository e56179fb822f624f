import { brokerConnection } from '#client/broker-connection.ts';
import type { ConnectSettings } from '#client/settings.ts';
import { nodeMaterials } from '#engine/io/tls/material-link.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { RemoteTask } from '#engine/threads/remote-task.ts';

/** How the remote thread connects to the cluster. Throws JaasError. */
export function remoteConnection(task: RemoteTask): ConnectSettings {
  const clientId = `__remote_log_metadata_client_${parseBrokerConfig(task.properties).nodeId}`;
  const properties = withClientKeys(task.properties, task.listener);
  const hasOwnTls = [...properties].some(([key, value]) => key.includes('.ssl.') && task.properties.get(key) !== value);
  const materials = hasOwnTls ? undefined : nodeMaterials(task.properties);
  return brokerConnection({ ...task, materials }, clientId, properties);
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
