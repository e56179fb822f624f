/** How brokers connect to the source of a mirror. */

import { connectSettings, identityCheckKey, jaasOf, timeoutKeys } from '#client/client-properties.ts';
import type { ConnectSettings } from '#client/settings.ts';
import type { ClientProperties } from '#engine/base/mirror.ts';
import { loadMaterial } from '#engine/io/tls/load-material.ts';
import { KeyStoreError } from '#engine/io/tls/store-error.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { parseJaas } from '#engine/security/sasl/jaas.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';

/** `USER:PASSWORD` and a bearer token for the source's schema registry, as Confluent's clients name them. */
export const registryUserKey = 'schema.registry.basic.auth.user.info';
export const registryTokenKey = 'schema.registry.bearer.auth.token';

const tokenUrlKey = 'sasl.oauthbearer.token.endpoint.url';

const commonKeys = [
  'security.protocol',
  'client.id',
  identityCheckKey,
  registryUserKey,
  registryTokenKey,
  ...Object.keys(timeoutKeys),
];
const tlsKeys = ['ssl.enabled.protocols', 'ssl.cipher.suites', 'ssl.endpoint.identification.algorithm'];
const saslKeys = [
  'sasl.mechanism',
  'sasl.kerberos.service.name',
  tokenUrlKey,
  'sasl.oauthbearer.client.credentials.client.id',
  'sasl.oauthbearer.client.credentials.client.secret',
  'sasl.oauthbearer.scope',
  'org.apache.kafka.sasl.oauthbearer.allowed.urls',
];

/**
 * Whoever sets the properties also chooses the source, so the broker's own secrets must never be sent there: config
 * providers, its JAAS file and token files are not used. Throws ConfigError, which quotes no secret.
 */
export function sourceSettings(bootstrapServers: string, properties: ClientProperties): ConnectSettings {
  const tokenUrl = properties[tokenUrlKey];
  if (tokenUrl !== undefined && !/^https?:\/\/[^/@]+(\/|$)/.test(tokenUrl)) {
    throw new ConfigError(`${tokenUrlKey} of a mirror must be an http or https URL without a user or password`);
  }
  return {
    clientId: 'millrace-mirror',
    identityCheck: 'lenient',
    ...connectSettings(new Map(Object.entries(properties)), () => properties['sasl.jaas.config'] ?? null),
    bootstrap: bootstrapServers,
  };
}

/**
 * The properties that a mirror stores. Key stores and trust stores become PEM texts, and the JAAS file of KAFKA_OPTS
 * becomes `sasl.jaas.config`, so that brokers need no files except a keytab. Throws ConfigError, which quotes no secret.
 */
export async function portableProperties(properties: ClientProperties): Promise<ClientProperties> {
  const protocol = properties['security.protocol']?.toUpperCase() ?? '';
  const [usesTls, usesSasl] = [protocol.endsWith('SSL'), protocol.startsWith('SASL')];
  const keys = [...commonKeys, ...(usesTls ? tlsKeys : []), ...(usesSasl ? saslKeys : [])];
  const jaas = usesSasl ? jaasOf(new Map(Object.entries(properties))) : null;
  return {
    ...Object.fromEntries(Object.entries(properties).filter(([key]) => keys.includes(key))),
    ...(jaas === null ? {} : { 'sasl.jaas.config': jaas }),
    ...(usesTls ? await inlineStores(properties, 'ssl.') : {}),
    ...(await inlineStores(properties, 'schema.registry.ssl.')),
  };
}

/** Reads the stores that the keys with this prefix name. Throws ConfigError. */
export async function tlsMaterialOf(properties: ClientProperties, prefix: string): ReturnType<typeof loadMaterial> {
  try {
    return await loadMaterial(tlsSettings((key) => properties[prefix + key.slice('ssl.'.length)] ?? null));
  } catch (error) {
    throw error instanceof KeyStoreError ? new ConfigError(error.message) : error;
  }
}

async function inlineStores(properties: ClientProperties, prefix: string): Promise<ClientProperties> {
  const { key, chain, trusted } = await tlsMaterialOf(properties, prefix);
  return {
    ...(key === null ? {} : { [`${prefix}keystore.key`]: key, [`${prefix}keystore.certificate.chain`]: chain! }),
    ...(trusted === null ? {} : { [`${prefix}truststore.certificates`]: trusted.join('') }),
  };
}

/** The principal of a mirror that authenticates with a user name. The properties must be valid. */
export function sourcePrincipal(properties: ClientProperties): string | undefined {
  const jaas = properties['sasl.jaas.config'];
  const isUsed = jaas !== undefined && properties['security.protocol']?.toUpperCase().startsWith('SASL');
  const name = isUsed ? parseJaas(jaas)[0]?.options.get('username') : undefined;
  return name === undefined ? undefined : `User:${name}`;
}
