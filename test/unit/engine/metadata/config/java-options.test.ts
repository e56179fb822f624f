import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keysOfJavaOptions } from '#engine/metadata/config/java-options.ts';
import { parseJaas } from '#engine/security/sasl/jaas.ts';
import { plainUsers } from '#engine/security/sasl/plain.ts';

const file = `
/* of the brokers: { not a section } */
KafkaServer {
  org.apache.kafka.common.security.plain.PlainLoginModule required
    username="admin" // who we are
    password="a{b}//c"
    user_admin='a{b}//c';
  org.apache.kafka.common.security.scram.ScramLoginModule required
    username="admin" password="other";
};

internal.KafkaServer {
  org.apache.kafka.common.security.plain.PlainLoginModule required user_x="y";
};
Client { org.apache.zookeeper.server.auth.DigestLoginModule required; };
`;

const options =
  '-Xmx1g -Djava.security.auth.login.config=/etc/kafka/jaas.conf -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="https://a/k,https://a/t"';

test('the JVM options for the JAAS file and the allowed URLs become config keys', () => {
  const target = { listeners: ['INTERNAL', 'OUTER'], mechanisms: ['PLAIN', 'SCRAM-SHA-256'] };
  const readFile = (path: string): string => {
    assert.equal(path, '/etc/kafka/jaas.conf');
    return file;
  };
  const keys = keysOfJavaOptions(options, { ...target, readFile });
  assert.deepEqual(
    [...keys.keys()],
    [
      'org.apache.kafka.sasl.oauthbearer.allowed.urls',
      'listener.name.internal.plain.sasl.jaas.config',
      'listener.name.internal.scram-sha-256.sasl.jaas.config',
      'listener.name.outer.plain.sasl.jaas.config',
      'listener.name.outer.scram-sha-256.sasl.jaas.config',
    ],
  );
  assert.equal(keys.get('org.apache.kafka.sasl.oauthbearer.allowed.urls'), 'https://a/k,https://a/t');
  const [plain, scram] = parseJaas(keys.get('listener.name.outer.plain.sasl.jaas.config')!);
  assert.equal(plain!.options.get('password'), 'a{b}//c');
  assert.equal(scram!.options.get('password'), 'other');
  const ofInternal = keys.get('listener.name.internal.plain.sasl.jaas.config')!;
  assert.deepEqual([...plainUsers(parseJaas(ofInternal))], [['x', 'y']]);
  const unread = { ...target, readFile: () => assert.fail('no file is named') };
  assert.equal(keysOfJavaOptions('-Xmx1g', unread).size, 0);
  for (const path of ['=/etc/kafka/jaas.conf', 'file:/etc/kafka/jaas.conf', '=file:///etc/kafka/jaas.conf']) {
    const found = keysOfJavaOptions(`-Djava.security.auth.login.config=${path}`, { ...target, readFile });
    assert.equal(found.size, 4, path);
  }
});

test('a section with an upper-case listener name is used as a fallback', () => {
  const [listeners, mechanisms] = [['OUTER'], ['PLAIN']];
  const modulesIn = (text: string): string[] => [
    ...keysOfJavaOptions(options, { listeners, mechanisms, readFile: () => text }).values(),
  ];
  assert.equal(modulesIn('OUTER.KafkaServer { a; };').at(1), 'a;');
  assert.equal(modulesIn('OUTER.KafkaServer { a; }; KafkaServer { b; };').at(1), 'b;');
});

test('PLAIN users come from the first PLAIN login module', () => {
  const module = (name: string, users: string): string => `org.apache.kafka.${name}LoginModule required ${users};`;
  const modules = parseJaas(
    `${module('Scram', 'user_eve="1"')} ${module('Plain', 'user_ann="a"')} ${module('Plain', 'user_ann="b" user_bob="c"')}`,
  );
  assert.deepEqual(Object.fromEntries(plainUsers(modules)), { ann: 'a', bob: 'c' });
});
