/** Compares key stores, names of certificates and mapping rules with Java's. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it, type TestContext } from 'node:test';
import type { StoreSettings } from '#engine/base/tls.ts';
import { element } from '#engine/io/tls/der.ts';
import { nameText } from '#engine/io/tls/distinguished-name.ts';
import { KeyStoreError } from '#engine/io/tls/store-error.ts';
import { readKeyStore, readTrustStore } from '#engine/io/tls/stores.ts';
import { ConfigError } from '#engine/metadata/config/types.ts';
import { principalRules } from '#engine/security/principal-mapping.ts';
import { makeCertificate } from '#features/common/certificates/issue.ts';
import { apacheKafkaClasspath, requireApacheKafka, runTool } from '../support/apache/apache-kafka.ts';
import { TestCertificates } from '../support/nodes/test-certificates.ts';
import { pick, SeededRandom } from '../support/samples/seeded-random.ts';

const names = [
  'CN=alice',
  'CN=alice, OU=Service Users, O=Example\\, Inc., L=Ulm, ST=BW, C=DE',
  'CN=\\#1 \\<x\\>\\; \\"y\\" a\\=b\\+c\\\\, O=\\ spaces \\ ',
  'CN=Jürgen Müßig 中文, DC=example, DC=com, UID=42',
  'CN=a+OU=b, O=c',
  'EMAILADDRESS=alice@example.com, CN=alice, 2.5.4.5=17, STREET=Weg 1, T=Dr.',
];

const named = `$\{n}`;
const rules = [
  ['DEFAULT', 'CN=alice,OU=x'],
  [
    'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/,RULE:^CN=(.*?),OU=(.*?),O=(.*?)$/$1@$2.$4/U,DEFAULT',
    'CN=kafka,OU=ServiceUsers,O=x',
  ],
  [
    'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/,RULE:^CN=(.*?),OU=(.*?),O=(.*?)$/$1@$2.$4/U,DEFAULT',
    'CN=kafka,OU=people,O=x',
  ],
  ['RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/', 'CN=other'],
  ['RULE:.*CN=([^,]*).*/$1/L , DEFAULT', 'OU=x,CN=Alice,O=y'],
  ['RULE:CN=(.*)/a\\/b\\$1-$1/', 'CN=x'],
  ['RULE:.*/x/', 'CN=x'],
  ['RULE:CN=x', 'CN=x'],
  ['RULE:CN=(x)/$1/Q', 'CN=x'],
  ['', 'CN=x'],
  [',DEFAULT,,', 'CN=x'],
  [`RULE:CN=(?<n>.*)/${named}-${named}$1/`, 'CN=Duke'],
  [`RULE:CN=(?<other>.*)/${named}/,DEFAULT`, 'CN=Duke'],
  ['RULE:CN=(.*)/$2$/,DEFAULT', 'CN=Duke'],
  ['RULE:CN=.*/$1/,DEFAULT', 'CN=Duke'],
  ['RULE:CN=(.*)/$01-$10-$2-$/', 'CN=Duke'],
  ['RULE:CN=(.*)/\\$1\\q/', 'CN=Duke'],
  ['RULE:(?i)cn=([^,]*+).*/$1/L', 'CN=Duke,O=x'],
  ['RULE:CN=(\\QD.ke\\E|\\p{Alpha}{4})(?=,O)(?!,OU).*/$1/U', 'CN=Duke,O=x'],
  ['RULE:CN=(.*)/$1/ L', 'CN=Duke'],
  ['RULE:CN=(/$1/', 'CN=Duke'],
] as const;

const letters = ['a', 'b', 'C', 'N', '=', ',', '.', 'é', 'É'] as const;
const atoms = [
  ...['a', 'b', 'C', 'N', '=', ',', '.', '.', '\\.', '\\w', '\\W', 'é', '\\x61', '\\u0062', '\\Qa.\\E', '[^,]'],
  ...[
    '[a-z]',
    '[a-z&&[^b]]',
    '[^a-z&&[^C]]',
    '[a[CN]]',
    '[]=]',
    '[a-]',
    '\\p{L}',
    '\\p{Alpha}',
    '\\P{Lu}',
    '\\p{IsLatin}',
  ],
  ...['\\p{Lower}', '\\p{javaUpperCase}', '\\1', '(?<!b)', '(?<=[Ca]|=N)'],
] as const;
const repetitions = ['', '', '', '', '*', '+', '?', '*?', '+?', '*+', '++', '{2}', '{1,2}?', '{0,3}'] as const;
const openings = ['(', '(', '(?:', '(?i:', '(?iu:', '(?>', '(?=', '(?!'] as const;
const replacements = ['$1', '<$0>', 'x', '$1-$2', '$12'] as const;

const der = (tag: number, ...parts: readonly Uint8Array[]): Buffer => {
  const content = Buffer.concat(parts);
  const length = content.length < 128 ? [content.length] : [0x82, content.length >> 8, content.length & 255];
  return Buffer.concat([Uint8Array.of(tag, ...length), content]);
};
/** CN, C, L, ST, STREET, O, OU, serialNumber, and a domain component. */
const attributes = [
  ...[3, 6, 7, 8, 9, 10, 11, 5].map((last) => der(6, Uint8Array.of(0x55, 4, last))),
  der(6, Buffer.from('0992268993f22c640119', 'hex')),
];
const marks = [...'aB1  ,=+<>#;"\\/.@*\'é中😀\0'];

/** Generates DER-encoded certificate subjects. */
function randomSubjects(count: number): Buffer[] {
  const random = new SeededRandom(Number(process.env.MILLRACE_SEED ?? 1));
  const some = <T>(max: number, make: () => T): T[] => Array.from({ length: random.below(max) + 1 }, make);
  // UTF8String or PrintableString. Some certificate authorities put non-ASCII letters in the latter too.
  const text = (): Buffer => der(pick(random, [12, 12, 19]), Buffer.from(some(8, () => pick(random, marks)).join('')));
  const attribute = (): Buffer => der(0x30, pick(random, attributes), text());
  return Array.from({ length: count }, () => der(0x30, ...some(4, () => der(0x31, ...some(2, attribute)))));
}

/** Generates mapping rules with random patterns, each with a name to apply them to. */
function randomMappingRules(count: number): (readonly [rules: string, name: string])[] {
  const random = new SeededRandom(Number(process.env.MILLRACE_SEED ?? 1));
  const part = (depth: number): string => {
    const opening = depth > 0 && random.below(3) === 0 ? pick(random, openings) : null;
    if (opening === null) return `${pick(random, atoms)}${pick(random, repetitions)}`;
    // A letter prevents empty matches of the group, which Java repeats and captures inconsistently.
    return `${opening}${pick(random, letters)}${expression(depth - 1)}${random.below(3) === 0 ? '|b' : ''})`;
  };
  const expression = (depth: number): string => Array.from({ length: random.below(4) + 1 }, () => part(depth)).join('');
  return Array.from({ length: count }, () => {
    const name = Array.from({ length: random.below(7) + 1 }, () => pick(random, letters)).join('');
    return [`RULE:${expression(2)}/${pick(random, replacements)}/${pick(random, ['', 'L', 'U'])}`, name];
  });
}

const encoded = (text: string): string => Buffer.from(text).toString('base64');
const decoded = (word: string): string => Buffer.from(word, 'base64').toString();

// biome-ignore lint/complexity/noExcessiveLinesPerFunction: It only groups tests.
describe('certificates are treated as in Java', () => {
  const certificates = new TestCertificates();
  const { directory, authority } = certificates;
  const { key, certificate } = makeCertificate(authority, 'node', ['localhost']);
  const subjects = randomSubjects(3000);
  const allRules = [...rules, ...randomMappingRules(10_000)];
  let responses: string[] = [];

  before(async () => {
    if (apacheKafkaClasspath() === null) return;
    writeFileSync(join(directory, 'key.pem'), key);
    writeFileSync(join(directory, 'node.pem'), certificate);
    const asked = [
      ...names.map(encoded),
      ...subjects.map((subject) => `#${subject.toString('base64')}`),
      ...allRules.map((pair) => pair.map(encoded).join(' ')),
    ];
    const source = join(import.meta.dirname, '../support/apache/java/KeyStores.java');
    const { code, stdout, stderr } = await runTool(source, [directory], { input: `${asked.join('\n')}\n` });
    assert.equal(code, 0, stderr);
    responses = stdout.trimEnd().split('\n');
  });

  const store = (name: string, password: string | null = 'changeit'): StoreSettings => {
    return { location: join(directory, name), password, key: null, keyPassword: null, certificates: null };
  };
  const asJava = (name: string, run: (t: TestContext) => Promise<void> | void): void => {
    it(name, (t) => (requireApacheKafka(t) ? run(t) : undefined));
  };

  asJava(
    'reads the key and its chain from current and pre-8u301 PKCS12 stores, and from JKS and JCEKS stores',
    async () => {
      for (const name of ['key-new.jks', 'key-old.jks', 'key-java.jks', 'key.jceks']) {
        const entry = await readKeyStore(store(name));
        assert.equal(entry?.key, key);
        assert.equal(entry?.chain, `${certificate}${authority.certificate}`);
      }
    },
  );

  asJava('reads trust stores that hold only certificates', async () => {
    for (const name of ['trust-new.jks', 'trust-old.jks', 'trust-java.jks', 'trust.jceks']) {
      assert.deepEqual(await readTrustStore(store(name)), [authority.certificate]);
    }
  });

  asJava("trusts only the key's own certificate if a key store is used as a trust store", async () => {
    assert.deepEqual(await readTrustStore(store('key-new.jks')), [new X509Certificate(certificate).toString()]);
  });

  asJava('a JKS key may have its own password, and trusted certificates need no password', async () => {
    const entry = await readKeyStore({ ...store('both-java.jks'), keyPassword: 'schlüssel 键' });
    assert.deepEqual(entry, { key, chain: `${certificate}${authority.certificate}` });
    assert.deepEqual(await readTrustStore(store('both-java.jks', null)), [authority.certificate, certificate]);
  });

  asJava('a truncated or corrupt JKS file never yields a wrong key', async () => {
    const whole = readFileSync(join(directory, 'key-java.jks'));
    for (let at = 0; at < whole.length; at += 3) {
      for (const bytes of [whole.subarray(0, at), whole.with(at, whole[at]! ^ 0x81)]) {
        writeFileSync(join(directory, 'damaged.jks'), bytes);
        await assert.rejects(readKeyStore(store('damaged.jks')), KeyStoreError, `at ${at}`);
        // Without the password, a change to an alias or a date cannot be detected.
        const unchecked = await readKeyStore({ ...store('damaged.jks', null), keyPassword: 'changeit' }).catch(
          (e) => e,
        );
        assert.ok(unchecked instanceof KeyStoreError || unchecked.key === key, `at ${at}: ${unchecked}`);
      }
    }
  });

  asJava('reports a wrong password, a missing password and an unsupported secret key', async () => {
    const refused = (name: string, password: string | null, message: RegExp): Promise<void> =>
      assert.rejects(
        readKeyStore(store(name, password)),
        (error) => error instanceof KeyStoreError && message.test(error.message),
      );
    await refused('key-new.jks', 'wrong', /the password of .*key-new\.jks is wrong/);
    await refused('key-old.jks', 'wrong', /the password of .*key-old\.jks is wrong/);
    await refused('key-new.jks', null, /needs a password/);
    await refused('key-java.jks', 'wrong', /the password of .*key-java\.jks is wrong/);
    await refused('key-java.jks', null, /needs a password/);
    await refused('both-java.jks', 'changeit', /ssl\.key\.password is wrong or missing/);
    await refused('key.jceks', 'wrong', /the password of .*key\.jceks is wrong/);
    await assert.rejects(
      readKeyStore({ ...store('key.jceks'), keyPassword: 'wrong' }),
      /private key in .* cannot be read/,
    );
    await refused('secret.jceks', 'changeit', /not a readable JCEKS file: it has a secret key.*keytool -delete/);
    await refused('trust-new.jks', 'changeit', /has no private key/);
  });

  asJava('formats distinguished names identically', () => {
    for (const [index, name] of names.entries()) {
      const [bytes = '', text = ''] = responses[index]!.split(' ');
      assert.equal(nameText(element(Buffer.from(bytes, 'base64'))), decoded(text.slice(1)), name);
    }
    for (const [index, subject] of subjects.entries()) {
      const text = decoded(responses[names.length + index]!.slice(1));
      assert.equal(nameText(element(subject)), text, subject.toString('hex'));
    }
  });

  asJava('maps distinguished names to principals by the same rules', () => {
    for (const [index, [text, name]] of allRules.entries()) {
      const response = responses[names.length + subjects.length + index]!;
      const expected = response === '-' ? null : decoded(response.slice(1));
      let found: string | null = null;
      try {
        const mapped = principalRules(text).nameOf(name);
        if ('name' in mapped) found = mapped.name;
      } catch (error) {
        assert(error instanceof ConfigError, `${text}: ${error}`);
      }
      assert.equal(found, expected, `${text} for ${name}`);
    }
  });
});
