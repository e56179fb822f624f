import { dynamicOnlyBrokerKeys, nodeKeys } from './definitions.ts';
import { listenerOverride } from './synonyms.ts';

/** The keys other than `ssl.*` and `sasl.*` that can be set per listener. */
const otherListenerKeys: ReadonlySet<string> = new Set([
  'connection.failed.authentication.delay.ms',
  'connections.max.reauth.ms',
  'millrace.ssl.allow.weak.certificates',
  'socket.request.max.bytes',
]);

/**
 * Whether a key has an effect on a node, or, as `listener.name.NAME.KEY`, on that listener. The tables of ./definitions
 * say so for each key.
 */
export function hasEffect(name: string): boolean {
  const override = listenerOverride(name);
  if (override === null) return (nodeKeys.get(name) ?? dynamicOnlyBrokerKeys.get(name))?.hasEffect === true;
  const { key } = override;
  return nodeKeys.get(key)?.hasEffect === true && (/^s(sl|asl)\./.test(key) || otherListenerKeys.has(key));
}

/**
 * Ignored keys that cause no warning. The callback handlers that Apache Kafka needs for OAUTHBEARER are built in, and a
 * store's type is detected from its content.
 */
export const unnamedKeys: ReadonlySet<string> = new Set(['ssl.keystore.type', 'ssl.truststore.type']);

/**
 * Keys whose change is accepted and described while a broker runs, as in Apache Kafka, but that are only read at
 * start.
 */
export const keysWithoutLiveEffect: ReadonlySet<string> = new Set(['config.providers', 'num.io.threads']);
