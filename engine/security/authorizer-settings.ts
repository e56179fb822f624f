import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import type { AuthorizerSettings } from './authorizer.ts';

/** The only supported authorizer; others are Java classes. */
export const standardAuthorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

/** Null if no authorizer is configured, so that every client may do everything. */
export function authorizerSettings({ values }: Pick<BrokerConfig, 'values'>): AuthorizerSettings | null {
  if (values.text('authorizer.class.name') === '') return null;
  return {
    superUsers: new Set(superUsers(values.text('super.users'))),
    allowsIfNoAclFound: values.boolean('allow.everyone.if.no.acl.found'),
  };
}

function superUsers(text: string): string[] {
  return text
    .split(';')
    .map((user) => user.trim())
    .filter((user) => user !== '');
}
