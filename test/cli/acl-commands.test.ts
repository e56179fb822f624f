/** Compares `kafka-acls` with Apache Kafka's on one node. Each lists the ACLs that the other adds. */
import { test } from 'node:test';
import { requireApacheKafka } from '../support/apache/apache-kafka.ts';
import { ApacheTools } from '../support/apache/apache-tools.ts';
import { compareCommands, type Line } from '../support/apache/same-command.ts';
import { startMillrace } from '../support/nodes/millrace.ts';

const properties = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
};

const bob = '--allow-principal User:Bob';
const sorted = (list: string): string => list.slice(1, -1).split(', ').sort().join(', ');

/** Java prints entries and resources in the random order of a hash table. */
const anyOrder = (line: string): Line => ({ line: `kafka-acls ${line}`, anyOrder: true });

const lines: readonly Line[] = [
  '--list',
  `--add ${bob} --producer --topic orders@`,
  `--add ${bob} --allow-principal User:Al --consumer --topic a@ --topic b@ --group g@ --resource-pattern-type prefixed`,
  `--add --deny-principal User:Eve --deny-host 10.0.0.1 --operation Read --topic '*'`,
  `--add ${bob} --transactional-id t@`,
  `--add ${bob} --allow-host 10.0.0.1 --allow-host 10.0.0.2 --operation Alter --operation DescribeConfigs --cluster`,
  `--add ${bob} --producer --transactional-id t@ --idempotent --topic x@`,
  `--add ${bob} --producer --consumer --topic both@ --group both@`,
  `--add ${bob} --delegation-token token@ --operation Describe`,
  `--add ${bob} --user-principal User:Al@ --operation CreateTokens`,
  '--list',
  '--list --topic orders-apache',
  '--list --topic a-native --resource-pattern-type match',
  '--list --topic a-native --resource-pattern-type any',
  '--list --principal User:Eve --principal User:Nobody',
  '--list --cluster --group g-native --group both-native',
  `--remove ${bob} --operation Write --topic orders@ --force`,
  '--list --topic orders-apache',
  '--remove --topic x@ --force',
  '--remove --topic a@ --resource-pattern-type any --force',
  '--list',
  '--add --topic x',
  `--add ${bob}`,
  '--add --allow-principal Bob --topic x',
  `--add ${bob} --topic x --operation Fly`,
  `--add ${bob} --topic x --operation ClusterAction`,
  `--add ${bob} --producer --group x`,
  `--add ${bob} --consumer --topic x`,
  `--add ${bob} --producer --operation Read --topic x`,
  '--add --remove --topic x',
  `--add ${bob} --topic x --resource-pattern-type match`,
  `--add ${bob} --topic x --resource-pattern-type odd`,
  '--add --allow-host 1.1.1.1 --topic x',
  `--list ${bob}`,
  `--idempotent --add ${bob}`,
  '--remove --force',
  '--add --principal User:Bob --topic x',
  '--bootstrap-controller localhost:1 --list',
].map(anyOrder);

test("kafka-acls has the same output and effects as Apache Kafka's", async (t) => {
  if (!requireApacheKafka(t)) return;
  const tools = new ApacheTools();
  t.after(() => tools.close());
  const { bootstrap } = await startMillrace({ properties }, t);
  await compareCommands(tools, lines, {
    more: ['--bootstrap-server', bootstrap],
    replace: [
      [/\[[A-Z_]+(?:, [A-Z_]+)+\]/g, sorted],
      // There is a space before the first added entry.
      [/^ \t/gm, '\t'],
    ],
  });
});
