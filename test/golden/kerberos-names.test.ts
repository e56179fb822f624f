/** Compares `sasl.kerberos.principal.to.local.rules` with Apache Kafka's KerberosShortNamer on random rules and names. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { kerberosRulesError, shortNamer } from '#engine/security/sasl/kerberos-names.ts';
import { damageText } from '../fuzz/support/damage.ts';
import { apacheKafkaClasspath, javaFlags, requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { javaProgram } from '../support/apache/java-program.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { pick, SeededRandom } from '../support/samples/seeded-random.ts';
import { freshSeed, scaled } from '../support/samples/seeds.ts';

const seed = freshSeed;
const random = new SeededRandom(seed);
const defaultRealm = 'EXAMPLE.COM';
const oneOf = (...choices: string[]): string => pick(random, choices);
const signs = ['/', '@', '$', '(', ')', '[', ']', ':', 'g', 'L', 's/', '1', '\\', ' '];

/** The Java regex syntax that Millrace rejects at startup, as documented in the manual. */
const unsupportedSyntax = /\\[XGN]|\(\?[a-zA-Z-]*[dxU]/;

function randomName(): string {
  const word = () => oneOf('alice', 'Kafka', 'app-a.a', 'host1.example.com', 'Jürgen', 'İß', 'a$1', '', 'aaa');
  const components = Array.from({ length: pick(random, [1, 1, 1, 2, 2, 2, 3]) }, word).join('/');
  return (
    components + oneOf('@EXAMPLE.COM', '@EXAMPLE.COM', '@EXAMPLE.COM', '@OTHER.ORG', '@example.com', '@', '', '@A@B')
  );
}

function randomRule(): string {
  if (random.oneIn(5)) return oneOf('DEFAULT', 'DEFAULT', 'DEFAULT', 'DEFAULT', 'DEFAULT', 'DEFAULT/L', 'default');
  const format = oneOf('$1', '$1', '$1@$0', '$1@$0', '$1-$2', '$2', 'x$1$1', '$01', '$3', '$', '', 'fixed');
  const filter = oneOf('', '', '', '(.*)', '(.*@EXAMPLE\\.COM)', '(a.*|K.*)', '([a-z]+)', '(\\p{L}+.*)', '()');
  const from = oneOf('@.*', 'a', '(.)(.*)', '^', 'a*', '\\.', '(?<n>a)', '(?i)k', '(x)?a', '');
  const to = oneOf('', '', '_', '$1', '$2$1', '$0$0', '$12', `$\{n}`, '\\$', '@', '$');
  const substitution = random.oneIn(3) ? '' : `s/${from}/${to}/${oneOf('', 'g')}`;
  const rule = `RULE:[${oneOf('1', '2')}:${format}]${filter}${substitution}${oneOf('', '', '/L', '/U', 'L', '/')}`;
  const damaged = random.oneIn(15) ? damageText(rule, signs, random).replace(/[^ -~]/g, '') : rule;
  return unsupportedSyntax.test(damaged) ? rule : damaged;
}

function mapHere(name: string, rules: readonly string[]): string {
  if (kerberosRulesError(rules) !== null) return 'invalid';
  const mapped = shortNamer(rules)(name, defaultRealm);
  return 'name' in mapped ? `=${mapped.name}` : 'rejected';
}

test(`principals map to the same short names as in Apache Kafka (seed ${seed})`, async (t) => {
  if (!requireApacheKafka(t)) return;
  const cases = Array.from({ length: scaled(20_000) }, () => ({
    name: randomName(),
    rules: Array.from({ length: 1 + random.below(3) }, randomRule),
  }));
  const program = javaProgram(
    join(import.meta.dirname, '../support/apache/java/KerberosNames.java'),
    apacheKafkaClasspath()!,
  );
  const input = cases.map(({ name, rules }) => `${[name, ...rules].join('\t')}\n`).join('');
  const { code, stdout, stderr } = await runCommand('java', [...javaFlags(), ...program, defaultRealm], { input });
  assert.equal(code, 0, stderr);
  const expected = stdout.split('\n');
  const differences = cases
    .map(({ name, rules }, index) => ({ name, rules, ours: mapHere(name, rules), theirs: expected[index] }))
    .filter(({ ours, theirs }) => ours !== theirs);
  assert.deepEqual(differences.slice(0, 5), []);
  for (const outcome of ['=', 'invalid', 'rejected'])
    assert(expected.filter((each) => each.startsWith(outcome)).length > cases.length / 20, outcome);
});
