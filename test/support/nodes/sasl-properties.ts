import { digests } from '#engine/io/digests.ts';
import { type SaslClients, saslClients } from '#engine/security/sasl/sasl-clients.ts';
import type { OauthProvider } from './oauth-provider.ts';

const modules: Readonly<Record<string, string>> = {
  PLAIN: 'org.apache.kafka.common.security.plain.PlainLoginModule',
  'SCRAM-SHA-256': 'org.apache.kafka.common.security.scram.ScramLoginModule',
  'SCRAM-SHA-512': 'org.apache.kafka.common.security.scram.ScramLoginModule',
  OAUTHBEARER: 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule',
};

export function jaas(mechanism: string, options: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(options).map(([key, value]) => ` ${key}="${value}"`);
  return `${modules[mechanism]} required${pairs.join('')};`;
}

export const admin = { username: 'admin', password: 'admin-secret' };

/** A node whose listeners, the controller's included, require authentication. */
export function saslNode(oauth?: OauthProvider): Record<string, string> {
  const users = { ...admin, user_admin: admin.password, user_alice: 'alice-secret' };
  const mechanisms = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', ...(oauth === undefined ? [] : ['OAUTHBEARER'])];
  return {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
    'inter.broker.listener.name': 'PLAINTEXT',
    'sasl.enabled.mechanisms': mechanisms.join(','),
    'listener.name.controller.sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'sasl.mechanism.controller.protocol': 'PLAIN',
    'listener.name.plaintext.plain.sasl.jaas.config': jaas('PLAIN', users),
    'listener.name.controller.plain.sasl.jaas.config': jaas('PLAIN', users),
    ...(oauth === undefined
      ? {}
      : {
          'sasl.oauthbearer.jwks.endpoint.url': oauth.keysUrl,
          'org.apache.kafka.sasl.oauthbearer.allowed.urls': oauth.keysUrl,
          'sasl.oauthbearer.expected.issuer': oauth.issuer,
          'sasl.oauthbearer.expected.audience': oauth.audience,
        }),
  };
}

/** The configuration of a Java client that authenticates. */
export function saslClient(
  mechanism: string,
  options: Readonly<Record<string, string>> = admin,
): Record<string, string> {
  return {
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': mechanism,
    'sasl.jaas.config': jaas(mechanism, options),
  };
}

/** The equivalent of `saslClient` for our own client. */
export function ownAuthentication(mechanism: string, options: Readonly<Record<string, string>> = admin): SaslClients {
  return saslClients({ mechanism, jaas: jaas(mechanism, options), digests });
}
