import { listenerOverride } from './synonyms.ts';
import { invalidValue } from './types.ts';

const security = 'org.apache.kafka.common.security';

/**
 * Keys for Java plugins that authorize, identify or meter clients. Millrace cannot load Java classes, and running
 * without one would drop a safeguard. Each key lists the Apache Kafka classes that Millrace implements itself.
 */
const guards: Readonly<Record<string, readonly string[]>> = {
  'alter.config.policy.class.name': [],
  'client.quota.callback.class': [],
  'create.topic.policy.class.name': [],
  'principal.builder.class': [`${security}.authenticator.DefaultKafkaPrincipalBuilder`],
  'sasl.client.callback.handler.class': [
    `${security}.authenticator.SaslClientCallbackHandler`,
    `${security}.oauthbearer.internals.OAuthBearerSaslClientCallbackHandler`,
  ],
  'sasl.login.callback.handler.class': [
    `${security}.authenticator.AbstractLogin$DefaultLoginCallbackHandler`,
    `${security}.oauthbearer.OAuthBearerLoginCallbackHandler`,
    `${security}.oauthbearer.secured.OAuthBearerLoginCallbackHandler`,
  ],
  'sasl.login.class': [
    `${security}.authenticator.DefaultLogin`,
    `${security}.oauthbearer.internals.OAuthBearerRefreshingLogin`,
  ],
  'sasl.oauthbearer.jwt.retriever.class': [
    `${security}.oauthbearer.DefaultJwtRetriever`,
    `${security}.oauthbearer.ClientCredentialsJwtRetriever`,
    `${security}.oauthbearer.FileJwtRetriever`,
  ],
  'sasl.oauthbearer.jwt.validator.class': [
    `${security}.oauthbearer.DefaultJwtValidator`,
    `${security}.oauthbearer.BrokerJwtValidator`,
  ],
  'sasl.server.callback.handler.class': [
    `${security}.plain.internals.PlainServerCallbackHandler`,
    `${security}.oauthbearer.OAuthBearerValidatorCallbackHandler`,
    `${security}.oauthbearer.secured.OAuthBearerValidatorCallbackHandler`,
  ],
  'ssl.engine.factory.class': [`${security}.ssl.DefaultSslEngineFactory`],
};

/** The classes that a node accepts for a plugin key; undefined if the key names no security or policy plugin. */
export function builtInClasses(key: string): readonly string[] | undefined {
  return Object.hasOwn(guards, key) ? guards[key] : undefined;
}

/**
 * Returns Apache Kafka's error message if a plugin key names an unsupported class, otherwise null. The key may have a
 * listener prefix.
 */
export function guardProblem(name: string, text: string): string | null {
  const key = listenerOverride(name)?.key ?? name;
  const known = builtInClasses(key);
  const value = text.trim();
  if (known === undefined || value === '' || known.includes(value)) return null;
  return invalidValue(key, value, `Class ${value} could not be found.`);
}
