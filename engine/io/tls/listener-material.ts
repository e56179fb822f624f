/** Loads the configured certificates of a node's listeners. */
import type { TlsMaterial } from '../../base/tls.ts';
import type { EffectiveBrokerConfig } from '../../metadata/config/resolve.ts';
import { listenerValues } from '../../security/protocols.ts';
import { type TextOf, textsOf, tlsSettings } from '../../security/tls-settings.ts';
import { nativeContext } from '../net/native-tls.ts';
import { loadMaterial } from './load-material.ts';
import { checkSameNames } from './same-names.ts';
import { KeyStoreError, NotValidYet } from './store-error.ts';
import { checkMutualTrust } from './trial-handshake.ts';
import { type Circumstances, checkReplacement } from './usability.ts';

/** `before` is the current material of a running listener. Throws ConfigError or KeyStoreError. */
export async function listenerMaterial(
  config: EffectiveBrokerConfig,
  listener: string,
  before?: TlsMaterial,
): Promise<TlsMaterial> {
  const values = listenerValues(config, listener);
  const material = await forBothSides(textsOf(values));
  const own = [...config.brokerListeners, ...config.fixed.controllerListeners];
  if (material.key === null && own.some((endpoint) => endpoint.listener === listener)) {
    throw new KeyStoreError(`listener ${listener} uses TLS and has no certificate: set ssl.keystore.location`);
  }
  if (before?.chain && material.chain !== null) {
    checkSameNames(before.chain, material.chain, {
      subject: values.boolean('ssl.allow.dn.changes'),
      alternatives: values.boolean('ssl.allow.san.changes'),
    });
  }
  if (before !== undefined) checkReplacement(before, material, listenerCircumstances(material));
  return material;
}

export function listenerCircumstances(material: TlsMaterial): Circumstances {
  return { nowMs: Date.now(), isNative: material.crls !== undefined && nativeContext(material, 'server') !== null };
}

async function forBothSides(text: TextOf): Promise<TlsMaterial> {
  const ofServer = await loadMaterial(tlsSettings(text, 'server'));
  const { key, chain, trusted } = await loadMaterial(tlsSettings(text, 'client'));
  const isSame = chain === ofServer.chain && trusted?.join('') === ofServer.trusted?.join('');
  return isSame ? ofServer : { ...ofServer, asClient: { key, chain, trusted } };
}

/**
 * Validates a dynamic update of `keys` against the stores in use. Returns the problem, or null if `wanted` is valid.
 */
export async function storesProblem(
  wanted: EffectiveBrokerConfig,
  keys: readonly string[],
  inUse: ReadonlyMap<string, TlsMaterial>,
): Promise<string | null> {
  const remaining = [
    ...wanted.brokerListeners.map(({ listener }) => listener),
    ...wanted.fixed.controllerListenerNames,
  ];
  for (const [listener, material] of inUse) {
    const prefix = `listener.name.${listener.toLowerCase()}.ssl.`;
    if (!remaining.includes(listener) || !keys.some((key) => key.startsWith(prefix))) continue;
    try {
      const renewed = await listenerMaterial(wanted, listener, material);
      if (listener === wanted.fixed.interBrokerListenerName) await checkMutualTrust(material, renewed);
    } catch (error) {
      // Apache Kafka accepts such a store too. The listener keeps its old one until the new one is valid.
      if (error instanceof NotValidYet && listener !== wanted.fixed.interBrokerListenerName) continue;
      return `The new certificates of listener ${listener} cannot be used: ${(error as Error).message}`;
    }
  }
  return null;
}
