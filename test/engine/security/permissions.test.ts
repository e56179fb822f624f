/** ACLs that Apache Kafka wrote apply to authenticated users on Millrace, even after a restart. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { ApacheTools, type ToolResult, tool } from '../../support/apache/apache-tools.ts';
import { propertiesText, startMillrace } from '../../support/nodes/millrace.ts';
import { saslClient, saslNode } from '../../support/nodes/sasl-properties.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';
import { until } from '../../support/nodes/until.ts';

const tools = new ApacheTools();
after(() => tools.close());

test('users keep exactly the permissions stored in an Apache Kafka data directory', async (t) => {
  if (!requireApacheKafka(t)) return;
  const home = tempDirFor(t);
  const [asAdmin, asAlice] = ['admin', 'alice'].map((username) => {
    const file = join(home, `${username}.properties`);
    writeFileSync(file, propertiesText(saslClient('PLAIN', { username, password: `${username}-secret` })));
    return ['--command-config', file];
  }) as [string[], string[]];
  const directory = join(home, 'data');
  const properties = {
    ...saslNode(),
    'sasl.enabled.mechanisms': 'PLAIN',
    'offsets.topic.replication.factor': '1',
    'group.initial.rebalance.delay.ms': '0',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin',
  };
  const apache = await startApacheKafka({ properties, logDirectory: directory });
  t.after(() => apache.kill());
  const asked = (bootstrap: string, user: readonly string[]) => ['--bootstrap-server', bootstrap, ...user];
  const produce = (bootstrap: string, user: readonly string[], input = 'a record\n'): Promise<ToolResult> =>
    tools.run(tool.consoleProducer, [...asked(bootstrap, user), '--topic', 'open'], { input });
  const consume = (bootstrap: string): Promise<string> => {
    const args = [...asked(bootstrap, asAlice), '--topic', 'open', '--group', 'alices', '--max-messages', '1'];
    return tools.output(tool.consoleConsumer, [...args, '--from-beginning', '--timeout-ms', '120000']);
  };
  for (const topic of ['open', 'hidden']) {
    await tools.output(tool.topics, [...asked(apache.bootstrap, asAdmin), '--create', '--topic', topic]);
  }
  const rule = ['--add', '--allow-principal', 'User:alice', '--consumer', '--topic', 'open', '--group', 'alices'];
  await tools.output(tool.acls, [...asked(apache.bootstrap, asAdmin), ...rule]);
  await produce(apache.bootstrap, asAdmin);
  await apache.stop();

  const audit = join(home, 'audit.log');
  const node = await startMillrace({ directory, properties: { ...properties, 'millrace.audit.log': audit } }, t);
  const mayOnlyRead = async (): Promise<void> => {
    assert.equal(await tools.output(tool.topics, [...asked(node.bootstrap, asAlice), '--list']), 'open\n');
    assert.equal(await consume(node.bootstrap), 'a record\n');
    // The tool only logs the denial. If the write had succeeded, the next consumer would get the record.
    await produce(node.bootstrap, asAlice, 'not allowed\n');
    const remove = [...asked(node.bootstrap, asAlice), '--delete', '--topic', 'open'];
    assert.match((await tools.run(tool.topics, remove)).stdout, /Topic authorization failed\./);
    await produce(node.bootstrap, asAdmin);
  };
  await mayOnlyRead();
  const refused = { principal: 'User:alice', host: '127.0.0.1', operation: 'Delete', resource: 'Topic', name: 'open' };
  await until(async () =>
    readFileSync(audit, 'utf8')
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line) as object)
      .some((line) =>
        Object.entries({ ...refused, allowed: false }).every(([key, value]) => Reflect.get(line, key) === value),
      ),
  );
  await node.kill();
  await node.restart();
  await mayOnlyRead();
  await node.stop();

  const open = await startMillrace({ directory, properties: saslNode() }, t);
  assert.match(open.output(), /the ACLs in the metadata are not enforced/);
});
