import { listenerOverride } from './synonyms.ts';
import { invalidValue } from './types.ts';

const security = 'org.apache.kafka.common.security';
export const strimziValidator = 'io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler';
export const strimziOverPlain = 'io.strimzi.kafka.oauth.server.plain.JaasServerOauthOverPlainValidatorCallbackHandler';
export const strimziLogin = 'io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler';

/**
 * Keys for Java plugins that authorize, identify or meter clients. Millrace cannot load Java classes, and running
 * without one would drop a safeguard. Each key lists the classes that Millrace implements itself.
 */
const guards: Readonly<Record<string, readonly string[]>> = {
  'alter.config.policy.class.name': [],
  'client.quota.callback.class': [],
  'create.topic.policy.class.name': [],
  'principal.builder.class': [
    `${security}.authenticator.DefaultKafkaPrincipalBuilder`,
    'io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder',
  ],
  'sasl.client.callback.handler.class': [
    `${security}.authenticator.SaslClientCallbackHandler`,
    `${security}.oauthbearer.internals.OAuthBearerSaslClientCallbackHandler`,
  ],
  'sasl.login.callback.handler.class': [
    `${security}.authenticator.AbstractLogin$DefaultLoginCallbackHandler`,
    `${security}.oauthbearer.OAuthBearerLoginCallbackHandler`,
    `${security}.oauthbearer.secured.OAuthBearerLoginCallbackHandler`,
    strimziLogin,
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
    strimziValidator,
    strimziOverPlain,
  ],
  'ssl.engine.factory.class': [`${security}.ssl.DefaultSslEngineFactory`],
};

const policies = 'restrict Create and AlterConfigs with ACLs, and make reviewed changes with `millrace apply`';
const logins =
  "put the node's credentials into sasl.jaas.config, and for OAuth set sasl.oauthbearer.token.endpoint.url";
const replacements: Readonly<Record<string, string>> = {
  'alter.config.policy.class.name': policies,
  'client.quota.callback.class': 'set quotas for users and client IDs with kafka-configs.sh',
  'create.topic.policy.class.name': policies,
  'principal.builder.class':
    'map names with ssl.principal.mapping.rules, sasl.kerberos.principal.to.local.rules or sasl.oauthbearer.sub.claim.name',
  'sasl.client.callback.handler.class': logins,
  'sasl.login.callback.handler.class': logins,
  'sasl.login.class': logins,
  'sasl.oauthbearer.jwt.retriever.class': 'set sasl.oauthbearer.token.endpoint.url to the provider or to a file',
  'sasl.oauthbearer.jwt.validator.class': 'validate tokens with sasl.oauthbearer.jwks.endpoint.url',
  'sasl.server.callback.handler.class':
    'use SCRAM users, PLAIN users in sasl.jaas.config, or OAUTHBEARER with sasl.oauthbearer.jwks.endpoint.url',
  'ssl.engine.factory.class': 'use ssl.keystore.location and ssl.truststore.location, whose files reload by themselves',
};

/** What to do instead, for a key that has a `guardProblem`. */
export function replacementOf(name: string): string {
  return replacements[listenerOverride(name)?.key ?? name]!;
}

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
