/** One node with authentication and ACLs, for all scenarios of the file. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after } from 'node:test';
import { connect } from '#client/client.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { propertiesText, startMillrace } from '../../support/nodes/millrace.ts';
import { ownAuthentication, saslClient, saslNode } from '../../support/nodes/sasl-properties.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

const properties = {
  ...saslNode(),
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin',
  'log.cleaner.backoff.ms': '100',
  'offsets.topic.num.partitions': '2',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '2',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
};

export const node = await startMillrace({ properties }, { after });
export const client = await connect({
  bootstrap: node.bootstrap,
  authenticate: ownAuthentication('PLAIN'),
  retryBackoffMs: 5,
});
after(() => client.close());

export const loginFile = join(tempDirFor({ after }), 'client.properties');
writeFileSync(loginFile, propertiesText(saslClient('PLAIN')));

/** Runs `millrace LINE`, asserts its exit status, and returns its output. */
export function millrace(line: string, status = 0): Promise<string> {
  return new InProcessCli(node.bootstrap).run(`${line} --command-config ${loginFile}`, status);
}
