import { parseAddresses } from '#client/addresses.ts';
import type { ConnectSettings } from '#client/settings.ts';
import type { TlsMaterial } from '#engine/base/tls.ts';
import { digests } from '#engine/io/digests.ts';
import { kerberos } from '#engine/io/kerberos.ts';
import { fetchToken } from '#engine/io/oauth-token.ts';
import { nodeMaterials } from '#engine/io/tls/material-link.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { type EffectiveBrokerConfig, noDynamicConfigs, resolveBroker } from '#engine/metadata/config/resolve.ts';
import { signForwardedAddress } from '#engine/security/forwarded-address.ts';
import { protocolOf, usesTls } from '#engine/security/protocols.ts';
import { localClients, nodeClients, ownService } from '#engine/security/sasl/node-clients.ts';
import { httpsTexts, tlsSettings } from '#engine/security/tls-settings.ts';
import type { GatewayPeer, GatewayTask } from '#engine/threads/gateway-task.ts';
import { type AccessSettings, accessSettings } from '#features/gateway/access-settings.ts';
import type { CallerSettings } from '#features/gateway/caller-connections.ts';
import { type CertificateSource, certificateSource } from '#features/gateway/http/certificates.ts';

const onlyCertificates =
  'the listeners of this broker require client certificates, which the gateway cannot present for its callers: add a SASL listener that requires none';

/** How a gateway connects to its node, as the node and on behalf of callers, and how callers reach the gateway. */
export function gatewayConnections({ properties, ofBrokers, ofCallers, incarnationId }: GatewayTask): {
  cluster: ConnectSettings;
  callers: CallerSettings;
  access: AccessSettings;
  certificates: CertificateSource;
} {
  const config = resolveBroker(parseBrokerConfig(properties), noDynamicConfigs);
  const { protocolMap } = config.fixed;
  const clients = nodeClients({ config, listenerName: ofBrokers.listener, digests, fetchToken, kerberos });
  const authenticate = localClients(clients, ownService(config, ofBrokers.listener), hostOf(ofBrokers));
  const materials = nodeMaterials(properties);
  const settings = ({ listener, address }: GatewayPeer, isCaller: boolean): ConnectSettings => ({
    bootstrap: address,
    clientId: 'millrace-gateway',
    identityCheck: 'lenient',
    ...(usesTls(protocolOf(protocolMap, listener)) && {
      tls: async () => certificates(await materials(listener), isCaller),
    }),
  });
  const [first, ...otherListeners] = ofCallers.map((peer) => ({
    ...settings(peer, true),
    mechanisms: peer.mechanisms,
    kerberosService: kerberosService(config, peer),
  }));
  const forward = (address: string) =>
    signForwardedAddress(digests, { id: config.fixed.nodeId, incarnationId }, address);
  return {
    cluster: { ...settings(ofBrokers, false), ...(authenticate && { authenticate }) },
    callers: first === undefined ? { mechanisms: [], error: onlyCertificates } : { ...first, otherListeners, forward },
    access: accessSettings((key) => config.values.textOrNull(key)),
    certificates: certificateSource(tlsSettings(httpsTexts(config), 'server')),
  };
}

function hostOf({ address }: GatewayPeer): string {
  return parseAddresses(address)[0]!.host;
}

function kerberosService(config: EffectiveBrokerConfig, peer: GatewayPeer): CallerSettings['kerberosService'] {
  const own = ownService(config, peer.listener);
  return own && ((host) => `${own.name}@${host === hostOf(peer) ? own.host : host}`);
}

function certificates(material: TlsMaterial, isCaller: boolean): TlsMaterial {
  // The gateway connects to its own node, whose certificate need not name this address. Callers must not get the node's
  // identity.
  return { ...material, checksHostNames: false, ...(isCaller && { key: null, chain: null }) };
}
