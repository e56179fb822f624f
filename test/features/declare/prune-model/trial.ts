/** Gives a real node random contents, prunes it with a random file, and compares what is left with the model. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '#cli/millrace/main.ts';
import { createAcls, deleteAcls, describeAcls } from '#client/acls.ts';
import { alterConfigs } from '#client/alter-configs.ts';
import { type Client, connect } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { allQuotas, changeQuotas } from '#client/quotas.ts';
import { alterCredentials, describeCredentials } from '#client/scram-credentials.ts';
import { aclOperation, aclPattern, aclPermission, aclResource, clusterName } from '#engine/security/acl-codes.ts';
import { scramMechanism, scramMechanisms } from '#engine/security/sasl/mechanisms.ts';
import { Registry } from '#features/declare/registry.ts';
import { runOurs } from '../../../support/apache/same-command.ts';
import { TestCluster } from '../../../support/nodes/cluster.ts';
import { freePort } from '../../../support/nodes/free-port.ts';
import { propertiesText } from '../../../support/nodes/millrace.ts';
import { admin, ownAuthentication, saslClient, saslNode } from '../../../support/nodes/sasl-properties.ts';
import { makeTempDir } from '../../../support/nodes/temp-dir.ts';
import { untilResponds } from '../../../support/nodes/until.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { formats, isAlwaysKept, type Resource, serverTopics, subjects, topics, users } from './files.ts';

const password = 'secret';
const schema = '"string"';
const ofKind = (kind: Resource['kind'], names: readonly string[]): Resource[] => names.map((name) => ({ kind, name }));
const textOf = ({ kind, name }: Resource): string => `${kind} ${name}`;

/** Each cluster gets a random subset of these resources. */
const candidates = [
  ...ofKind('topic', topics),
  ...ofKind(
    'user',
    users.flatMap((user) => scramMechanisms.map(({ name }) => `${user} ${name}`)),
  ),
  ...ofKind('acl', [...[...users, '*', 'ANONYMOUS'].map((user) => `User:${user}`), 'Group:staff']),
  ...ofKind('quota', ['user ann', 'user bob', 'user ksql', 'user <default>', 'client-id shop']),
  ...ofKind('subject', subjects),
];

function ruleOf(principal: string) {
  const where = { resourceType: aclResource.Topic, resourceName: 'foreign', patternType: aclPattern.literal };
  return { ...where, principal, host: '*', operation: aclOperation.Read, permissionType: aclPermission.allow };
}

export class PruneTrials {
  private readonly client: Client;
  private readonly registry: Registry;
  private readonly home = makeTempDir();
  private readonly flags: readonly string[];

  private constructor(client: Client, bootstrap: string, registry: string) {
    this.client = client;
    this.registry = new Registry(registry);
    const login = join(this.home, 'client.properties');
    // Arguments must not have passwords.
    process.env.MILLRACE_REGISTRY = registry;
    this.flags = ['--server', bootstrap, '--command-config', login, '--secrets', this.home];
    mkdirSync(join(this.home, 'ann'));
    writeFileSync(join(this.home, 'ann/password'), password);
    writeFileSync(join(this.home, 'order.avsc'), schema);
    writeFileSync(login, propertiesText(saslClient('PLAIN')));
  }

  static async start(life: { after(end: () => Promise<void>): void }): Promise<PruneTrials> {
    const address = `127.0.0.1:${await freePort()}`;
    const properties = {
      ...saslNode(),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:admin;User:root',
      'connection.failed.authentication.delay.ms': '0',
      'offsets.topic.replication.factor': '1',
      'transaction.state.log.replication.factor': '1',
      'transaction.state.log.min.isr': '1',
      'transaction.state.log.num.partitions': '1',
      'log.segment.delete.delay.ms': '0',
      'millrace.http.listeners': `http://${address}`,
    };
    const bootstrap = (await TestCluster.start([{ id: 1, properties }], life)).bootstrap();
    const client = await connect({ bootstrap, authenticate: ownAuthentication('PLAIN') });
    life.after(() => client.close());
    const trials = new PruneTrials(client, bootstrap, `http://${admin.username}:${admin.password}@${address}`);
    const asBroker = {
      resourceType: aclResource.Cluster,
      resourceName: clusterName,
      operation: aclOperation.ClusterAction,
    };
    await createAcls(client, [{ ...ruleOf('User:broker'), ...asBroker }]);
    // The registry creates `_schemas` for its first subject.
    await untilResponds(`http://${address}`);
    await trials.change({ kind: 'subject', name: subjects[0] }, true);
    for (const name of serverTopics.filter((each) => each !== '_schemas')) {
      const configs = name.startsWith('__') ? { 'retention.ms': '-1' } : { 'cleanup.policy': 'compact' };
      await client.admin.createTopic({ name, configs });
    }
    return trials;
  }

  /** Throws if the result differs from the model. Returns the numbers of kept and deleted resources. */
  async run(seed: number): Promise<{ kept: number; deleted: number }> {
    const random = new SeededRandom(seed);
    const file = formats[seed % formats.length](random);
    const before = [...candidates.filter(() => !random.oneIn(4)), ...ofKind('topic', serverTopics)];
    await this.fill(before);
    const text = file.documents.map((each) => JSON.stringify(each)).join('\n---\n');
    const path = join(this.home, 'cluster.yaml');
    writeFileSync(path, text);
    const { code, stdout, stderr } = await runOurs(run, ['apply', path, '--prune', '--yes', ...this.flags]);
    const about = `seed ${seed}, ${file.format}:\n${text}\n${stdout}${stderr}`;
    assert.equal(code, 0, about);
    const after = new Set((await this.contents()).map(textOf));
    const expected = before.filter((thing) => isAlwaysKept(thing) || file.keeps(thing)).map(textOf);
    const left = before.map(textOf).filter((each) => after.has(each));
    assert.deepEqual(
      expected.filter((each) => !after.has(each)),
      [],
      `deleted what its tool keeps; ${about}`,
    );
    assert.deepEqual(left, expected, `kept what its tool deletes; ${about}`);
    // No file manages the state of an application, and an unmanaged KafkaTopic has stale values.
    assert.doesNotMatch(stdout, /^[-+~] (settings of )?topic \S+-changelog\n {4}(?!with all)/m, about);
    for (const name of serverTopics) assert.ok(await this.keepsAllRecords(name), `${name} has a retention; ${about}`);
    return { kept: left.length, deleted: before.length - left.length };
  }

  private async keepsAllRecords(name: string): Promise<boolean> {
    const [configs] = await describeConfigs(this.client, [{ type: resourceType.topic, name }]);
    const value = (key: string) => configs.find((each) => each.name === key)!.value;
    if (value('retention.bytes') !== '-1' || value('retention.ms') === '1000') return false;
    return (
      value('cleanup.policy') === (name.startsWith('__') ? 'delete' : 'compact') &&
      (!name.startsWith('__') || value('retention.ms') === '-1')
    );
  }

  private async contents(): Promise<Resource[]> {
    const { client } = this;
    const credentials = (await describeCredentials(client)).flatMap(({ name, credentials: own }) =>
      own.map(({ mechanism }) => `${name} ${mechanism!.name}`),
    );
    const rules = (await describeAcls(client))!.filter(({ resourceName }) => resourceName === 'foreign');
    const quotas = (await allQuotas(client)).flatMap(({ entity }) => Object.entries(entity));
    return [
      ...ofKind('topic', await client.admin.topics()),
      ...ofKind('user', credentials),
      ...ofKind(
        'acl',
        rules.map(({ principal }) => principal),
      ),
      ...ofKind(
        'quota',
        quotas.map(([type, name]) => `${type} ${name ?? '<default>'}`),
      ),
      ...ofKind('subject', await this.registry.call<string[]>('GET', '/subjects')),
    ];
  }

  /** Also removes the previous file's additions, so that a seed is reproducible in isolation. */
  private async fill(wanted: readonly Resource[]): Promise<void> {
    const { client } = this;
    const added = (await describeAcls(client))!.filter(
      (each) => each.resourceName !== 'foreign' && each.principal !== 'User:broker',
    );
    if (added.length > 0) await deleteAcls(client, added);
    const [present, names] = [await this.contents(), wanted].map((things) => new Set(things.map(textOf)));
    for (const thing of candidates) {
      const [isThere, isWanted] = [present.has(textOf(thing)), names.has(textOf(thing))];
      if (isThere !== isWanted) await this.change(thing, isWanted);
      else if (isThere && thing.kind === 'topic') {
        const remove = ['retention.ms', 'retention.bytes', 'cleanup.policy'];
        await alterConfigs(client, { type: resourceType.topic, name: thing.name }, { remove });
      }
    }
  }

  private async change({ kind, name }: Resource, adds: boolean): Promise<void> {
    const { client, registry } = this;
    const [first, second] = name.split(' ');
    if (kind === 'topic') await (adds ? client.admin.createTopic({ name }) : client.admin.deleteTopic(name));
    else if (kind === 'acl') await (adds ? createAcls : deleteAcls)(client, [ruleOf(name)]);
    else if (kind === 'user') {
      const mechanism = scramMechanism(second)!;
      await alterCredentials(client, first, adds ? { set: [{ mechanism, password }] } : { remove: [mechanism] });
    } else if (kind === 'quota') {
      const entity = { [first]: second === '<default>' ? null : second };
      await changeQuotas(client, [{ entity, limits: { producer_byte_rate: adds ? 1e9 : null } }]);
    } else if (adds) await registry.call('POST', `/subjects/${name}/versions`, { schema });
    else await registry.call('DELETE', `/subjects/${name}`);
  }
}
