/** `millrace apply` finds the same differences and has the same result on Apache Kafka and Millrace. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '#cli/millrace/main.ts';
import { assertExclusive } from '../../features/common/lease-checks.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { runOurs } from '../../support/apache/same-command.ts';
import { makeTempDir } from '../../support/nodes/temp-dir.ts';
import { nodes } from './pair.ts';

const others = `
groups: {declared: {configs: {consumer.session.timeout.ms: 50000}}}
brokers: {1: {configs: {log.cleaner.min.cleanable.ratio: 0.40}}}
quotas: {user: <default>, client-id: declared, request_percentage: 12.5}
users: {declared: {password: {file: password}}}`;

test('a file is applied, and a second run changes nothing', async (t) => {
  if (!requireApacheKafka(t)) return;
  const home = makeTempDir();
  writeFileSync(join(home, 'password'), 'secret\n');
  for (const topic of ['', 'partitions: 3, configs: {cleanup.policy: "compact, delete", preallocate: TRUE}']) {
    writeFileSync(join(home, 'a.yaml'), `topics: {declared: {${topic}}}${others}`);
    const apply = async (server: string) => {
      const { code, stdout, stderr } = await runOurs(run, ['apply', home, '--server', server]);
      assert.equal(code, 0, stderr);
      return stdout;
    };
    const theirs = await apply(nodes.theirs.bootstrap);
    assert.match(theirs, /topic declared/);
    assert.equal(await apply(nodes.ours.bootstrap), theirs);
    for (const { bootstrap } of [nodes.ours, nodes.theirs]) assert.equal(await apply(bootstrap), '');
  }
});

test("the lease is exclusive on Apache Kafka's broker too", async (t) => {
  if (requireApacheKafka(t)) await assertExclusive(nodes.theirs.bootstrap);
});
