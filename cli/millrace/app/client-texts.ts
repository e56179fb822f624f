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
export function javaSettings(access: ClientAccess): string {
  const { user, password, tls } = access;
  const lines = propertyLines({
    ...commonProperties(access),
    'sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${password}";`,
  });
  if (tls?.trusted) {
    lines.push(
      'ssl.truststore.type=PEM',
      `ssl.truststore.certificates=${tls.trusted.trim().replaceAll('\n', ' \\\n  ')}`,
    );
  }
  return `${lines.join('\n')}\n`;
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
