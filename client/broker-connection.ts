import { digests } from '#engine/io/digests.ts';
import { kerberos } from '#engine/io/kerberos.ts';
import { fetchToken } from '#engine/io/oauth-token.ts';
import type { MaterialSource } from '#engine/io/tls/material-link.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { listenerValues, protocolOf, usesTls } from '#engine/security/protocols.ts';
import { localClients, nodeClients, ownService } from '#engine/security/sasl/node-clients.ts';
import { textsOf, tlsSettings } from '#engine/security/tls-settings.ts';
import { parseAddresses } from './addresses.ts';
import type { ConnectSettings } from './settings.ts';

/** A broker's properties, with the name and the local address of one of its listeners. */
interface OwnListener {
  readonly properties: ReadonlyMap<string, string>;
  readonly listener: string;
  readonly address: string;
  /** The certificates of the running node. Without them, the stores that the properties name are read. */
  readonly materials?: MaterialSource | undefined;
}

/** Connects to the cluster as this broker does on one of its listeners. Throws JaasError. */
export function brokerConnection(
  { properties, listener, address, materials }: OwnListener,
  clientId: string,
  clientProperties = properties,
): ConnectSettings {
  const config = resolveBroker(parseBrokerConfig(clientProperties), noDynamicConfigs);
  const clients = nodeClients({ config, listenerName: listener, digests, fetchToken, kerberos });
  const own = ownService(resolveBroker(parseBrokerConfig(properties), noDynamicConfigs), listener);
  const tls = async () => {
    if (materials !== undefined) return materials(listener);
    const { loadMaterial } = await import('#engine/io/tls/load-material.ts');
    return loadMaterial(tlsSettings(textsOf(listenerValues(config, listener))));
  };
  return {
    bootstrap: address,
    clientId,
    // Tiered storage can use a listener of clients, which may advertise a proxy.
    identityCheck: listener === config.fixed.interBrokerListenerName ? 'strict' : 'lenient',
    authenticate: localClients(clients, own, parseAddresses(address)[0]!.host),
    tls: usesTls(protocolOf(config.fixed.protocolMap, listener)) ? tls : undefined,
  };
}
