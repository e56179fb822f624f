import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JaasError, parseJaas } from '#engine/security/sasl/jaas.ts';

const plain = 'org.apache.kafka.common.security.plain.PlainLoginModule';

function options(text: string): Record<string, string> {
  return Object.fromEntries(parseJaas(text)[0]!.options);
}

test('login modules are parsed in the forms that users write', () => {
  const texts: readonly (readonly [text: string, options: Record<string, string>])[] = [
    [`${plain} required username="admin" password="admin-secret";`, { username: 'admin', password: 'admin-secret' }],
    [`${plain} REQUIRED username='admin' password='a b';`, { username: 'admin', password: 'a b' }],
    [`${plain} required username=admin password=admin-secret;`, { username: 'admin', password: 'admin-secret' }],
    [`  ${plain}   required\n\tusername = "admin"\n\tpassword="x"\n;\n`, { username: 'admin', password: 'x' }],
    [`${plain} required "user_alice"="alice-secret" ;`, { user_alice: 'alice-secret' }],
    [`${plain} required // who\n user_a="1" /* and\n */ user_b="2";`, { user_a: '1', user_b: '2' }],
    [`${plain} required password="a\\"b\\\\c;=/'";`, { password: 'a"b\\c;=/\'' }],
    [`${plain} required password="tab\\tend \\101\\7";`, { password: 'tab\tend A\x07' }],
    [`${plain} required password="Grüße, 世界";`, { password: 'Grüße, 世界' }],
    [`${plain} required password=p@$$w0rd!%&();`, { password: 'p@$$w0rd!%&()' }],
    [`${plain} required password="";`, { password: '' }],
    [`${plain} required;`, {}],
  ];
  for (const [text, expected] of texts) assert.deepEqual(options(text), expected, text);
});

test('a config may contain several login modules', () => {
  const modules = parseJaas('a.B required x="1"; c.D optional y="2";');
  assert.deepEqual(
    modules.map(({ name }) => name),
    ['a.B', 'c.D'],
  );
});

test('a config that Apache Kafka rejects is rejected, without revealing any part of a password', () => {
  const texts: readonly (readonly [text: string, message: RegExp])[] = [
    ['', /Login module not specified/],
    ['   // nothing', /Login module not specified/],
    [plain, /control flag not specified/],
    [`${plain} username="admin";`, /Invalid login module control flag/],
    [`${plain} required username="admin" password="secret"`, /not terminated by semi-colon/],
    [`${plain} required username`, /Value not specified for key 'username'/],
    [`${plain} required username=;`, /Value not specified for key 'username'/],
    [`${plain} required password=my secret;`, /Value not specified for key in/],
    // An unquoted slash begins a comment, as in Java.
    [`${plain} required password=my/secret;`, /not terminated by semi-colon/],
    [`${plain} required password="my\nsecret";`, /Value not specified for key in/],
  ];
  for (const [text, message] of texts) {
    assert.throws(
      () => parseJaas(text),
      (error: Error) => error instanceof JaasError && message.test(error.message) && !/secret/.test(error.message),
      text,
    );
  }
});
