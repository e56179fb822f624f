/** Two secured clusters, in which the mirror's user and the destination's brokers have only the documented ACLs. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createAcls } from '#client/acls.ts';
import { type Client, connect } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { groupOffsets } from '#client/groups.ts';
import { describeMirrors } from '#client/mirrors.ts';
import { alterCredentials } from '#client/scram-credentials.ts';
import { withRetries } from '#client/with-retries.ts';
import type { SyncReport, SyncTask } from '#engine/protocol/mirror-report.ts';
import { scramMechanism } from '#engine/security/sasl/mechanisms.ts';
import { InProcessCli } from '../../../support/clients/in-process-cli.ts';
import { freePorts } from '../../../support/nodes/free-port.ts';
import { Millrace, propertiesText } from '../../../support/nodes/millrace.ts';
import { jaas } from '../../../support/nodes/sasl-properties.ts';
import { makeTempDir } from '../../../support/nodes/temp-dir.ts';
import { TestCertificates } from '../../../support/nodes/test-certificates.ts';
import { eventually } from '../../../support/nodes/until.ts';
import { acl } from '../../../support/samples/acl-text.ts';

export const password = 'correct-horse-battery';
const mechanism = 'SCRAM-SHA-512';
const certificates = new TestCertificates();

const singleReplicas = {
  'offsets.topic.replication.factor': '1',
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.state.log.num.partitions': '2',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
  'share.coordinator.state.topic.num.partitions': '2',
};

const allow = (user: string, rights: readonly string[]) => rights.map((right) => acl(`allow User:${user} ${right}`));

const ofMirrorUser = allow('mirror', [
  'Read Topic *',
  'DescribeConfigs Topic *',
  'Describe Group *',
  'DescribeConfigs Group *',
  'Describe Cluster kafka-cluster',
  'DescribeConfigs Cluster kafka-cluster',
]);

const ofBrokers = allow('broker', [
  'ClusterAction Cluster kafka-cluster',
  'Alter Cluster kafka-cluster',
  'All Topic *',
  'Read Group *',
  'AlterConfigs Group *',
  'Write TransactionalId _schemas-writer',
]);

export async function writeRecords(client: Client, topic: string, count: number): Promise<void> {
  await using producer = client.producer();
  await Promise.all(Array.from({ length: count }, (_, at) => producer.send({ topic, partition: 0, value: `${at}` })));
}

/** The test is a super user on the plaintext listener. Brokers and mirrors use TLS and SASL. */
export class Site implements AsyncDisposable {
  readonly node: Millrace;
  readonly client: Client;
  readonly millrace: InProcessCli;
  /** The flags that another site uses to mirror this one. */
  readonly asSource: string;

  private constructor(node: Millrace, client: Client, asSource: string) {
    this.node = node;
    this.client = client;
    this.millrace = new InProcessCli(node.bootstrap);
    this.asSource = asSource;
  }

  static async start(more: Record<string, string> = {}): Promise<Site> {
    const [port, controllerPort, securePort] = await freePorts(3);
    const listeners = `PLAINTEXT://127.0.0.1:${port},SECURE://127.0.0.1:${securePort}`;
    const broker = { username: 'broker', password: 'broker-secret', user_broker: 'broker-secret' };
    const properties = {
      listeners: `${listeners},CONTROLLER://127.0.0.1:${controllerPort}`,
      'advertised.listeners': listeners,
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SECURE:SASL_SSL,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'SECURE',
      'sasl.enabled.mechanisms': `PLAIN,${mechanism}`,
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'listener.name.secure.plain.sasl.jaas.config': jaas('PLAIN', broker),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
      ...certificates.properties(certificates.keyStore(`node-${port}`, ['127.0.0.1'])),
      ...singleReplicas,
      'millrace.shards.min': '2',
      'millrace.shards.max': '2',
      ...more,
    };
    const home = makeTempDir();
    const node = await new Millrace({ properties }, [port, controllerPort], home).serving();
    const client = await connect({ bootstrap: node.bootstrap });
    await alterCredentials(client, 'mirror', { set: [{ mechanism: scramMechanism(mechanism)!, password }] });
    // This creates the offsets topic, and waits for its coordinators.
    await groupOffsets(client, 'first');
    await withRetries(() => client.admin.groups());
    await createAcls(client, [...ofMirrorUser, ...ofBrokers]);
    const login = {
      'sasl.mechanism': mechanism,
      'sasl.jaas.config': jaas(mechanism, { username: 'mirror', password }),
    };
    const file = join(home, 'source.properties');
    writeFileSync(file, propertiesText({ 'security.protocol': 'SASL_SSL', ...login, ...certificates.properties() }));
    return new Site(node, client, `--from 127.0.0.1:${securePort} --source-config ${file} --refresh-interval 100ms`);
  }

  /** The configs that are set on the resource itself. */
  async configs(type: 'topic' | 'group', name: string): Promise<Record<string, string | null>> {
    const [configs] = await describeConfigs(this.client, [{ type: resourceType[type], name }]);
    const own = configs.filter((each) => each.configSource === configSource[type]);
    return Object.fromEntries(own.map(({ name, value }) => [name, value]));
  }

  /** Waits for a successful run that began after this call. */
  synced(mirror: string, task: SyncTask): Promise<SyncReport> {
    const sinceMs = Date.now();
    return eventually(async () => {
      const { reports } = await describeMirrors(this.client, (await this.client.admin.nodes())[0]);
      const report = reports?.find(({ name }) => name === mirror)?.sync.find((each) => each.task === task);
      if (report?.error) throw new Error(report.error);
      return (report?.succeededAtMs ?? 0) > sinceMs && report;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    await this.node[Symbol.asyncDispose]();
  }
}
