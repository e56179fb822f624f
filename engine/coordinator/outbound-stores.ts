import { clientPrefix, clientPropertiesShape, parseStored } from '../base/mirror.ts';
import type { EffectiveBrokerConfig } from '../metadata/config/resolve.ts';
import { listenerValues, protocolOf, usesSasl } from '../security/protocols.ts';
import { providerSslOptions, strimziSslOptions } from '../security/sasl/oauth-settings.ts';

type SslOptions = Readonly<Record<string, string | undefined>>;

const providerUrlKeys = ['sasl.oauthbearer.jwks.endpoint.url', 'sasl.oauthbearer.token.endpoint.url'];
/** Mirrors store their certificates as text. */
const mirrorKeys = ['ssl.keystore.key', 'ssl.keystore.certificate.chain', 'ssl.truststore.certificates'];

/** The `ssl.` options with which a node connects to identity providers and to the sources of mirrors, by their user. */
export function outboundStores(config: EffectiveBrokerConfig, listeners: readonly string[]): Map<string, SslOptions> {
  const found = new Map<string, SslOptions>();
  for (const listener of listeners) {
    if (!usesSasl(protocolOf(config.protocolMap, listener))) continue;
    const values = listenerValues(config, listener, 'OAUTHBEARER');
    if (providerUrlKeys.some((key) => values.textOrNull(key)?.startsWith('https:')))
      found.set(`the OAuth login module of ${listener}`, providerSslOptions(values));
    for (const mechanism of ['OAUTHBEARER', 'PLAIN']) {
      const options = strimziSslOptions(listenerValues(config, listener, mechanism));
      if (options !== null) found.set(`Strimzi's ${mechanism} handler of ${listener}`, options);
    }
  }
  for (const [key, text] of config.fixed.isBroker ? config.dynamic.clusterWide : []) {
    if (!key.startsWith(clientPrefix)) continue;
    const properties = parseStored(text, clientPropertiesShape);
    // The mirror itself reports properties that are invalid.
    if (typeof properties === 'string') continue;
    const mirror = `mirror ${key.slice(clientPrefix.length)}`;
    for (const [user, prefix] of [
      [mirror, ''],
      [`the registry client of ${mirror}`, 'schema.registry.'],
    ]) {
      const options = Object.fromEntries(mirrorKeys.map((name) => [name, properties[prefix + name]]));
      if (Object.values(options).some((value) => value !== undefined)) found.set(user, options);
    }
  }
  return found;
}
