import { canDuplicateDescriptors } from '../io/net/hand-over.ts';
import { threadSockets } from '../io/net/native-sockets.ts';
import { threadTls } from '../io/net/native-tls.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import { noDynamicConfigs, resolveBroker } from '../metadata/config/resolve.ts';
import { listenerValues, usesTls } from '../security/protocols.ts';
import { textsOf, tlsSettings } from '../security/tls-settings.ts';

/** Whether the connections of all broker listeners can move between shards on this system. */
export function canMoveConnections(config: BrokerConfig): boolean {
  if (!canDuplicateDescriptors || threadSockets() === null) return false;
  return config.brokerListeners.every(
    ({ listener, securityProtocol }) => !usesTls(securityProtocol) || hasNativeTls(config, listener),
  );
}

/** Without a trust store, clients' certificates are checked against the public authorities, which only Node has. */
function hasNativeTls(config: BrokerConfig, listener: string): boolean {
  const values = listenerValues(resolveBroker(config, noDynamicConfigs), listener);
  const { clientCertificates, trustStore } = tlsSettings(textsOf(values));
  const hasTrustStore = trustStore.location !== null || trustStore.certificates !== null;
  return threadTls()?.tls.isKnown() === 1 && (clientCertificates === 'none' || hasTrustStore);
}
