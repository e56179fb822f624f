import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { aclOperation, aclPattern, aclResource } from '#engine/security/acl-codes.ts';
import { CommandError } from '#features/common/command-error.ts';
import type { DesiredState } from '#features/declare/desired-state.ts';
import { readFiles } from '#features/declare/read-files.ts';
import { secretInFile } from '#features/declare/secrets.ts';
import { makeTempDir } from '../../../support/nodes/temp-dir.ts';
import fc from '../../../support/samples/fast-check.ts';

const home = makeTempDir();

function read(text: string | Uint8Array, secrets?: string): DesiredState {
  writeFileSync(join(home, 'a.yaml'), text);
  return readFiles([join(home, 'a.yaml')], secrets);
}

function rulesOf({ rules }: DesiredState): string[] {
  const nameOf = (codes: object, code: number) => Object.entries(codes).find(([, each]) => each === code)![0];
  return Array.from(rules.values(), (rule) => {
    const resource = `${nameOf(aclResource, rule.resourceType)} ${rule.resourceName}`;
    const star = rule.patternType === aclPattern.prefixed ? '…' : '';
    return `${rule.principal} ${nameOf(aclOperation, rule.operation)} ${resource}${star}`;
  }).sort();
}

const own = `
settings: {topics: {defaults: {replication: 2}}}
topics:
  flüsse: &usual
    partitions: 3
    configs:
      retention.ms: 9223372036854775807
      min.cleanable.dirty.ratio: 0.10
      cleanup.policy: [compact, delete]
  __proto__:
    <<: *usual
    partitions: 4
acls:
  - {principal: [User:a, User:b], topic: x, pattern: PREFIXED, operations: describe-configs}
quotas:
  - {user: <default>, client-id: shop, request_percentage: 12.5}
`;

test('values are kept verbatim, and anchors and defaults fill in missing topic settings', () => {
  const declared = read(own);
  const configs = new Map([
    ['retention.ms', '9223372036854775807'],
    ['min.cleanable.dirty.ratio', '0.10'],
    ['cleanup.policy', 'compact,delete'],
  ]);
  assert.deepEqual(declared.topics.get('flüsse'), { partitions: 3, replication: 2, configs });
  assert.deepEqual(declared.topics.get('__proto__'), { partitions: 4, replication: 2, configs });
  assert.deepEqual(rulesOf(declared), ['User:a DescribeConfigs Topic x…', 'User:b DescribeConfigs Topic x…']);
  assert.deepEqual([...declared.quotas.keys()], ['client-id "shop", user <default>']);
  assert.deepEqual([...declared.kinds].sort(), ['acls', 'quotas', 'topics']);
});

test('a file saved on Windows is parsed like any other', () => {
  const windows = `\ufeff${own.replaceAll('\n', '  \r\n')}\r\n\r\n`;
  for (const bytes of [Buffer.from(windows), Buffer.concat([Buffer.from(own), Buffer.from('\n# Zürich\n', 'latin1')])])
    assert.deepEqual(read(bytes), read(own));
  assert.throws(() => read(Buffer.from(windows, 'utf16le')), /a\.yaml:1: .*save the file as UTF-8/);
});

test('lines may end in CR, and a secret ends before its trailing blank lines', () => {
  assert.deepEqual(read(own.replaceAll('\n', '\r')), read(own));
  const path = join(home, 'secret');
  for (const end of ['', '\n', '\r', '\r\n\r\n', '\n  \n']) {
    writeFileSync(path, `\ufeffa\ngröße ${end}`);
    assert.equal(secretInFile(path).read(), 'a\ngröße ');
  }
  writeFileSync(path, 'größe', 'latin1');
  assert.throws(() => secretInFile(path).read(), /secret is not UTF-8/);
});

test('a file in UTF-8 may hold U+FFFD, as the export of a schema can', () => {
  const withValue = (value: string) => `topics: {a: {configs: {note: "${value}"}}}`;
  assert.deepEqual(read(withValue('\ufffd')), read(withValue('\\uFFFD')));
  assert.throws(() => read(Buffer.from(withValue('ü'), 'latin1')), /:1: note is not UTF-8/);
  const path = join(home, 'secret');
  writeFileSync(path, 'a\ufffd');
  assert.equal(secretInFile(path).read(), 'a\ufffd');
  writeFileSync(path, 'a', 'utf16le');
  assert.throws(() => secretInFile(path).read(), /secret is not UTF-8/);
});

test('a rejection names the line and the cause, and shows no password', () => {
  const laughs = Array.from({ length: 12 }, (_, at) => `a${at + 1}: &a${at + 1} [${`*a${at}, `.repeat(9)}]`);
  const errors: [string | Uint8Array, RegExp][] = [
    ['topics:\n  a:\n    partition: 3', /a\.yaml:3: partition is not known in a \(did you mean partitions\?\)/],
    ['topics:\n  a: {partitions: 0}', /:2: partitions must be a whole number from 1/],
    ['topics:\n  a:\n  a:', /:3: a appears twice in topics/],
    ['topics: {a: }\n---\ntopics: {a: }', /:3: a is declared twice; see also .*:1/],
    ['topics:\n  a:\n    configs: {retention.ms: }', /retention\.ms has no value/],
    ['users:\n  a: {password: hunter2}', /^(?!.*hunter2).*:2: password must be \{env: NAME\}/],
    ['users:\n  a: {password: "hunter2}', /^(?!.*hunter2).*a\.yaml:2/s],
    ['acls:\n  - {principal: alice, topic: a, operations: Read}', /must have the form User:NAME/],
    ['acls:\n  - {principal: User:a, topic: a}', /operations is missing; it may name Read/],
    ['acls:\n  - {principal: User:a, cluster: false, operations: Alter}', /must name a resource/],
    ['quotas:\n  - {user: a, producer_byte_rate: 10MB}', /must be a number above 0/],
    ['topics: &a {b: *a}', /no anchor has that name/],
    [`a0: &a0 x\n${laughs.join('\n')}`, /makes the file larger than/],
    ['# nothing yet', /Nothing is declared/],
    [Buffer.from('topics: {fl\xfcsse: }', 'latin1'), /:1: topics has a key that is not UTF-8/],
    ['['.repeat(20_000), /a\.yaml:1/],
  ];
  for (const [text, reason] of errors) assert.throws(() => read(text), { name: 'CommandError', message: reason });
});

const gitops = `
settings:
  files: {users: users.yml}
services:
  shop: {type: application, principal: User:shop, produces: [a], consumes: [b]}
  pipes:
    type: kafka-connect
    principal: User:pipes
    storage-topics: {config: c, offset: c, status: c}
    connectors: {sink: {consumes: [a]}}
customUserAcls:
  ann:
    logs: {name: log., type: TOPIC, pattern: PREFIXED, operation: READ}
`;

test('kafka-gitops services and roles yield ACLs and leave passwords unspecified', () => {
  writeFileSync(join(home, 'users.yml'), 'users: {ann: {principal: User:CN=ann, roles: [writer]}}');
  const declared = read(gitops);
  assert.deepEqual(rulesOf(declared), [
    'User:CN=ann Read Topic log.…',
    'User:CN=ann Write Topic *',
    'User:pipes Read Group connect-sink',
    'User:pipes Read Group pipes',
    'User:pipes Read Topic a',
    'User:pipes Read Topic c',
    'User:pipes Write Topic c',
    'User:shop Read Group shop',
    'User:shop Read Topic b',
    'User:shop Write Topic a',
  ]);
  assert.deepEqual([...declared.kinds], ['acls']);
});

const julie = `
context: mill
env: test
projects:
  - name: shop
    consumers: [{principal: User:a, group: shop*}]
    streams: [{principal: User:s, topics: {read: [in]}}]
    topics:
      - name: orders
        dataType: avro
        producers: [{principal: User:p, transactionId: t}]
        config: {num.partitions: "2", replication.factor: "1", retention.ms: "5"}
        schemas: {value.schema.file: order.avsc, value.compatibility: full}
`;

test('a JulieOps topology yields fully qualified topic names', () => {
  writeFileSync(join(home, 'order.avsc'), '"string"');
  const declared = read(julie);
  const name = 'mill.test.shop.orders.avro';
  assert.deepEqual(declared.topics.get(name), {
    partitions: 2,
    replication: 1,
    configs: new Map([['retention.ms', '5']]),
  });
  assert.equal(declared.subjects.get(`${name}-value`)?.compatibility, 'FULL');
  assert.deepEqual(rulesOf(declared), [
    `User:a Describe Topic ${name}`,
    'User:a Read Group shop…',
    `User:a Read Topic ${name}`,
    `User:p Describe Topic ${name}`,
    'User:p Describe TransactionalId t',
    'User:p IdempotentWrite Cluster kafka-cluster',
    `User:p Write Topic ${name}`,
    'User:p Write TransactionalId t',
    'User:s All Topic mill.test.shop.…',
    'User:s Read Group mill.test.shop.…',
    'User:s Read Topic in',
  ]);
  const more = read(`${julie}    rbac: []\nplatform: {kafka: {quotas: [{principal: User:a, consumer_byte_rate: 9}]}}`);
  assert.match(more.notes.join(), /rbac is left out/);
  assert.deepEqual([...more.quotas.keys()], ['user "a"']);
});

const strimzi = `
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: orders, labels: {strimzi.io/cluster: mill}}
spec: {topicName: Orders, partitions: 2, replicas: 3, config: {segment.ms: 100}}
---
apiVersion: v1
kind: List
items:
  - {apiVersion: kafka.strimzi.io/v1, kind: Kafka}
  - apiVersion: kafka.strimzi.io/v1
    kind: KafkaUser
    metadata: {name: ann}
    spec:
      authentication: {type: tls}
      quotas: {producerByteRate: 1024}
      authorization:
        type: simple
        acls: [{resource: {type: transactionalId, name: t, patternType: prefix}, operations: [Write]}]
  - {apiVersion: kafka.strimzi.io/v1, kind: KafkaUser, metadata: {name: bob}, spec: {authentication: {type: scram-sha-512}}}
`;

test("Strimzi's topics and users are read, and other resources are reported as skipped", () => {
  mkdirSync(join(home, 'bob'));
  writeFileSync(join(home, 'bob/password'), ' two words\r\n');
  const declared = read(strimzi, home);
  assert.deepEqual(declared.topics.get('Orders'), {
    partitions: 2,
    replication: 3,
    configs: new Map([['segment.ms', '100']]),
  });
  assert.deepEqual(rulesOf(declared), ['User:CN=ann Write TransactionalId t…']);
  assert.deepEqual(declared.quotas.get('user "CN=ann"')?.limits, new Map([['producer_byte_rate', 1024]]));
  assert.equal(declared.users.get('bob')?.password?.read(), ' two words');
  assert.match(declared.notes.join(), /a\.yaml:10: Kafka is not a topic or user/);
});

test('a corrupt file is parsed or rejected, and never crashes the command', () => {
  const pieces = fc.constantFrom('', '[]', '{}', '[[a]]', '{a: {b: c}}', '*usual', '~', ': ', '\n', '- ', '"', '\0');
  const damage = fc.tuple(fc.constantFrom(own, gitops, julie, strimzi), fc.nat(), pieces);
  fc.assert(
    fc.property(damage, ([text, at, piece]) => {
      const words = text.split(/([\s,]+)/);
      try {
        read(words.with(at % words.length, piece).join(''));
      } catch (error) {
        assert.ok(error instanceof CommandError, error as Error);
      }
    }),
    { numRuns: 200 },
  );
});

test('a skipped JSON file marks a folder as incomplete, unless it is a schema', () => {
  const folder = makeTempDir();
  writeFileSync(join(folder, 'a.yaml'), 'topics: {a: }');
  writeFileSync(join(folder, 'b.json'), '{"topics": {"b": {}}}');
  writeFileSync(join(folder, 'schema.json'), '{"type": "object"}');
  assert.deepEqual(
    readFiles([folder]).doubts.map((text) => /\w+\.json is not read/.exec(text)?.[0]),
    ['b.json is not read'],
  );
  assert.deepEqual(readFiles([folder, join(folder, 'b.json')]).doubts, []);
});
