import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { authorizerSettings, standardAuthorizer } from '#engine/security/authorizer-settings.ts';

function settingsWith(authorizer: string) {
  const texts: Record<string, string> = { 'authorizer.class.name': authorizer, 'super.users': 'User:a,b; User:c ;' };
  const values = { text: (name: string) => texts[name], boolean: () => false };
  return authorizerSettings({ values } as unknown as BrokerConfig);
}

test('ACLs apply only if an authorizer is named, and semicolons separate its super users', () => {
  assert.equal(settingsWith(''), null);
  assert.deepEqual(settingsWith(standardAuthorizer), {
    superUsers: new Set(['User:a,b', 'User:c']),
    allowsIfNoAclFound: false,
  });
});
