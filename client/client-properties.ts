/** Apache Kafka's client properties for connections: timeouts, TLS and SASL. */

import { readFileSync } from 'node:fs';
import { digests } from '#engine/io/digests.ts';
import { javaOptions } from '#engine/io/java-options.ts';
import { kerberos, useKrb5Conf } from '#engine/io/kerberos.ts';
import { fetchToken } from '#engine/io/oauth-token.ts';
import { clientJaasOfJavaOptions } from '#engine/metadata/config/java-options.ts';
import type { SecurityProtocol } from '#engine/metadata/config/listeners.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { usesSasl, usesTls } from '#engine/security/protocols.ts';
import { JaasError } from '#engine/security/sasl/jaas.ts';
import { serviceNameKey } from '#engine/security/sasl/kerberos-settings.ts';
import { type SaslClients, saslClients } from '#engine/security/sasl/sasl-clients.ts';
import { tlsSettings } from '#engine/security/tls-settings.ts';
import type { ConnectSettings } from './settings.ts';

/** Maps Apache Kafka's client properties to our settings. */
export const timeoutKeys: Readonly<Record<string, keyof ConnectSettings>> = {
  'request.timeout.ms': 'requestTimeoutMs',
  'default.api.timeout.ms': 'callTimeoutMs',
  'retry.backoff.ms': 'retryBackoffMs',
  'retry.backoff.max.ms': 'retryBackoffMaxMs',
  'metadata.max.age.ms': 'metadataMaxAgeMs',
  'socket.connection.setup.timeout.ms': 'connectTimeoutMs',
};

export const identityCheckKey = 'metadata.cluster.check.enable';

/** Properties files preserve trailing whitespace, which Apache Kafka's clients trim. */
export function trimmed(properties: Iterable<readonly [string, string]>): Map<string, string> {
  return new Map(Array.from(properties, ([key, value]) => [key, value.trim()]));
}

/** Properties that remember which of them were read. */
class TrackedProperties extends Map<string, string> {
  readonly readKeys = new Set<string>();

  override get(key: string): string | undefined {
    this.readKeys.add(key);
    return super.get(key);
  }
}

/** `jaas` is called only if the protocol uses SASL. Throws ConfigError, which quotes no secret. */
export function connectSettings(given: ReadonlyMap<string, string>, jaas: () => string | null): ConnectSettings {
  return settingsOf(trimmed(given), jaas);
}

/** The keys that have no effect on a connection. Throws ConfigError. */
export function ignoredKeys(given: ReadonlyMap<string, string>): string[] {
  const properties = new TrackedProperties(trimmed(given));
  const { authenticate, tls } = settingsOf(properties, () => jaasOf(properties));
  // The keys for OAuth are read when a token is needed.
  const isReadLater = (key: string) => authenticate !== undefined && /^sasl\.(oauthbearer|login)\./.test(key);
  // The type of a store is detected from its content.
  const isImplied = (key: string) => tls !== undefined && /^ssl\.(key|trust)store\.type$/.test(key);
  return [...given.keys()].filter((key) => !properties.readKeys.has(key) && !isReadLater(key) && !isImplied(key));
}

function settingsOf(properties: ReadonlyMap<string, string>, jaas: () => string | null): ConnectSettings {
  const protocol = (properties.get('security.protocol') ?? 'PLAINTEXT').toUpperCase();
  if (!isProtocol(protocol)) {
    throw new ConfigError(`security.protocol=${protocol}: it must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL`);
  }
  const settings: Record<string, string | number> = {};
  const clientId = properties.get('client.id');
  if (clientId !== undefined) settings.clientId = clientId;
  for (const [key, setting] of Object.entries(timeoutKeys)) {
    const text = properties.get(key);
    if (text === undefined) continue;
    if (!/^\d{1,10}$/.test(text)) {
      throw new ConfigError(`Invalid value ${text} for configuration ${key}: a whole number is expected`);
    }
    settings[setting] = Number(text);
  }
  const check = properties.get(identityCheckKey)?.toLowerCase();
  if (check !== undefined && check !== 'true' && check !== 'false') {
    throw new ConfigError(`Invalid value ${check} for configuration ${identityCheckKey}: true or false is expected`);
  }
  return {
    ...settings,
    ...(check !== undefined && { identityCheck: check === 'true' ? 'strict' : 'none' }),
    ...(properties.get('client.dns.lookup') === 'resolve_canonical_bootstrap_servers_only' && {
      canonicalizesBootstrap: true,
    }),
    ...(usesTls(protocol) ? { tls: certificatesOf(properties) } : {}),
    ...(usesSasl(protocol) ? { authenticate: loginOf(properties, jaas()) } : {}),
  };
}

/** A command may open several clients with the same properties. */
let lastTlsWarning: string | undefined;

/** Reads the certificates that the `ssl.` keys name. Throws ConfigError. */
function certificatesOf(properties: ReadonlyMap<string, string>): NonNullable<ConnectSettings['tls']> {
  const tls = tlsSettings((key) => properties.get(key) ?? null);
  return async () => {
    const material = await (await import('#engine/io/tls/load-material.ts')).loadMaterial(tls);
    if (material.warning !== undefined && material.warning !== lastTlsWarning) process.emitWarning(material.warning);
    lastTlsWarning = material.warning;
    return material;
  };
}

function isProtocol(text: string): text is SecurityProtocol {
  return ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'].includes(text);
}

/** Builds the SASL login from the `sasl.` keys. Throws ConfigError. */
function loginOf(properties: ReadonlyMap<string, string>, jaas: string | null): SaslClients {
  const foreign = ['sasl.mechanisms', 'sasl.username', 'sasl.password'].filter((key) => properties.has(key));
  if (foreign.length > 0 && jaas === null) {
    throw new ConfigError(
      `${foreign.join(', ')}: only librdkafka has these properties; use the Java client's sasl.mechanism and sasl.jaas.config`,
    );
  }
  const values = {
    // Strimzi's login handler is for nodes only, because it would let a mirror's properties name a broker's files.
    textOrNull: (key: string) => (key === 'sasl.login.callback.handler.class' ? null : (properties.get(key) ?? null)),
    list: (key: string) => (properties.get(key) ?? '').split(',').map((each) => each.trim()),
  };
  const mechanism = properties.get('sasl.mechanism') ?? 'GSSAPI';
  const serviceName = values.textOrNull(serviceNameKey);
  try {
    return saslClients({
      mechanism,
      jaas,
      digests,
      fetchToken: (options) => fetchToken(values, options),
      kerberos,
      serviceName,
    });
  } catch (error) {
    throw error instanceof JaasError ? new ConfigError(error.message) : error;
  }
}

/** `sasl.jaas.config`, or else the section KafkaClient of the JAAS file in KAFKA_OPTS. Throws ConfigError. */
export function jaasOf(properties: ReadonlyMap<string, string>): string | null {
  const options = javaOptions();
  useKrb5Conf(options);
  return properties.get('sasl.jaas.config') ?? clientJaasOfJavaOptions(options, readJaasFile);
}

function readJaasFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new ConfigError(`cannot read the JAAS file of KAFKA_OPTS: ${(error as Error).message}`);
  }
}
