/** The settings with which each client library authenticates as a SCRAM user. */
import { propertyLines } from '#features/common/text/properties-text.ts';

export interface ClientAccess {
  readonly servers: readonly string[];
  /** Null without TLS. `trusted` holds the CAs in PEM, or null for the public ones. */
  readonly tls: { readonly trusted: string | null } | null;
  readonly mechanism: string;
  /** Neither of these may need quoting in a JAAS entry. */
  readonly user: string;
  readonly password: string;
}

function commonProperties({ servers, tls, mechanism }: ClientAccess): Record<string, string> {
  return {
    ...(servers.length > 0 && { 'bootstrap.servers': servers.join(',') }),
    'security.protocol': tls === null ? 'SASL_PLAINTEXT' : 'SASL_SSL',
    'sasl.mechanism': mechanism,
  };
}

/** The CAs are inline, so that the text works in any directory. */
function trustLines({ tls }: ClientAccess): string[] {
  if (!tls?.trusted) return [];
  return ['ssl.truststore.type=PEM', `ssl.truststore.certificates=${tls.trusted.trim().replaceAll('\n', ' \\\n  ')}`];
}

function javaLines(access: ClientAccess): string[] {
  const { user, password } = access;
  const lines = propertyLines({
    ...commonProperties(access),
    'sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${password}";`,
  });
  return [...lines, ...trustLines(access)];
}

export function javaSettings(access: ClientAccess): string {
  return `${javaLines(access).join('\n')}\n`;
}

/** For Confluent's serializers. */
export function registrySettings(access: ClientAccess, urls: readonly string[]): string {
  const lines = propertyLines({
    'schema.registry.url': urls.join(','),
    'basic.auth.credentials.source': 'USER_INFO',
    'basic.auth.user.info': `${access.user}:${access.password}`,
  });
  return `${[...lines, ...trustLines(access).map((line) => `schema.registry.${line}`)].join('\n')}\n`;
}

/** The internal topics of a Connect cluster, by the first word of their properties. */
export function connectTopics(group: string): Record<string, string> {
  return { config: `${group}-configs`, offset: `${group}-offsets`, status: `${group}-status` };
}

/** For a distributed worker. The clients of its connectors do not inherit its security settings. */
export function connectSettings(access: ClientAccess, group: string): string {
  const storage = Object.entries(connectTopics(group)).flatMap(([kind, topic]) =>
    propertyLines({ [`${kind}.storage.topic`]: topic, [`${kind}.storage.replication.factor`]: -1 }),
  );
  const converter = 'org.apache.kafka.connect.json.JsonConverter';
  const worker = propertyLines({ 'group.id': group, 'key.converter': converter, 'value.converter': converter });
  const security = javaLines({ ...access, servers: [] });
  const ofConnectors = ['producer', 'consumer', 'admin'].flatMap((kind) => security.map((line) => `${kind}.${line}`));
  return `${[...worker, ...storage, ...javaLines(access), ...ofConnectors].join('\n')}\n`;
}

/** librdkafka's files have no escapes, so the CAs cannot be inline. */
export function librdkafkaSettings(access: ClientAccess, trustStorePath: string): string {
  const { user, password, tls } = access;
  const properties = {
    ...commonProperties(access),
    'sasl.username': user,
    'sasl.password': password,
    ...(tls?.trusted && { 'ssl.ca.location': trustStorePath }),
  };
  return Object.entries(properties)
    .map(([key, value]) => `${key}=${value}\n`)
    .join('');
}

/** The argument of `new Kafka()`, as JSON. */
export function kafkajsSettings({ servers, tls, mechanism, user, password }: ClientAccess): string {
  const ssl = tls?.trusted ? { ca: [tls.trusted] } : tls !== null;
  const sasl = { mechanism: mechanism.toLowerCase(), username: user, password };
  return `${JSON.stringify({ brokers: servers, ssl, sasl }, null, 2)}\n`;
}
