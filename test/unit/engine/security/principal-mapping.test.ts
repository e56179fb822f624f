import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { principalRules } from '#engine/security/principal-mapping.ts';

test('a client that maps to no principal is rejected with the reason', () => {
  const errors: readonly (readonly [rules: string, reason: RegExp])[] = [
    ['RULE:CN=bob/bob/', /^no rule of ssl.principal.mapping.rules matches$/],
    ['RULE:CN=.*/$1/,DEFAULT', /^the replacement \$1 in .* refers to an unknown group: 1$/],
    ['RULE:CN=(.*)/$/,DEFAULT', /^the replacement \$ in .* has a \$ without a group$/],
    ['RULE:CN=(a+)+b/$1/,DEFAULT', /^the pattern CN=\(a\+\)\+b in .* takes too long for it$/],
  ];
  for (const [rules, reason] of errors) {
    const mapped = principalRules(rules).nameOf(`CN=${'a'.repeat(100)}`);
    assert.match('error' in mapped ? mapped.error : mapped.name, reason);
  }
});

test('an unsupported pattern is rejected at startup', () => {
  const refused = (rules: string, message: RegExp): void =>
    assert.throws(
      () => principalRules(rules),
      (error) => error instanceof ConfigError && message.test(error.message),
    );
  refused(
    'RULE:CN=\\p{InGreek}/x/',
    /^ssl.principal.mapping.rules has the pattern CN=\\p\{InGreek\}: unknown property/,
  );
  refused('RULE:CN=x', /^Invalid rule/);
});

test('the first matching rule maps a subject, and may change its case', () => {
  const rules = principalRules('RULE:CN=(.*),OU=a/$1/L, RULE:CN=(.*),OU=b/$1/U, RULE:CN=(.*),OU=c/$10/, DEFAULT');
  assert.deepEqual(
    ['a', 'b', 'c', 'd'].map((unit) => rules.nameOf(`CN=Ann,OU=${unit}`)),
    ['ann', 'ANN', 'Ann0', 'CN=Ann,OU=d'].map((name) => ({ name })),
  );
});
