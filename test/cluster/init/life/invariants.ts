/** What must hold after each operation. */
import assert from 'node:assert/strict';
import type { Client } from '#client/client.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { lossLines, raisedLossMetrics } from '../../../support/nodes/loss-signs.ts';
import { until } from '../../../support/nodes/until.ts';
import { pick } from '../../../support/samples/seeded-random.ts';
import type { Deployment, RunningApplication } from './deployment.ts';
import { numbersBelow } from './workloads.ts';

const topics = ['orders', 'sensors', 'ledger', 'mails', 'dlq.mailers', '_schemas'];
const allowed: Readonly<Record<string, readonly string[]>> = {
  shop: ['write orders', 'write sensors', 'schemas orders'],
  bank: ['write ledger', 'transaction bank', 'schemas ledger'],
  billing: ['read orders', 'group billing', 'schemas orders'],
  mailer: ['write mails', 'read mails', 'group mailers'],
};
const schemaOwners = { orders: 'shop', ledger: 'bank' };
/** The last version of Produce and Fetch with topic names. */
const newestVersion = 12;

export class Invariants {
  private readonly deployment: Deployment;
  private readonly schemas: { readonly subject: string; readonly id: number; readonly schema: string }[] = [];
  private sensorCount = 0;

  constructor(deployment: Deployment) {
    this.deployment = deployment;
  }

  async check(): Promise<void> {
    const { cluster, apps, hosts } = this.deployment;
    for (const host of hosts) await cluster.serves(host);
    await cluster.passesChecks();
    await using admin = await this.deployment.connectAdmin();
    await this.checkSchemas();
    await Promise.all([this.checkQuietTopic(admin), ...apps.map(({ workload }) => workload.verify(admin))]);
    for (const app of apps) await this.checkIsolation(app);
    await this.checkAlerts();
  }

  /** Any node accepts a new version, and every node has all versions under their IDs. */
  private async checkSchemas(): Promise<void> {
    const { deployment, schemas } = this;
    const registries = deployment.hosts.map((host) => deployment.cluster.registryOf(host));
    for (const [topic, owner] of Object.entries(schemaOwners)) {
      const call = async (registry: string, line: string, sent?: object) => {
        const { status, body } = await deployment.folderOf(owner).http(line, sent, registry);
        assert.equal(status, 200, `${line} at ${registry}: ${body}`);
        return JSON.parse(body);
      };
      const subject = `${topic}-value`;
      const schema = JSON.stringify({
        type: 'enum',
        name: topic,
        symbols: numbersBelow(schemas.length + 1).map((at) => `S${at}`),
      });
      const { id } = await call(pick(deployment.random, registries), `POST /subjects/${subject}/versions`, { schema });
      assert.ok(!schemas.some((each) => each.id === id), `the schema ID ${id} is used again`);
      schemas.push({ subject, id, schema });
      const expected = schemas.filter((each) => each.subject === subject);
      for (const registry of registries) {
        let listed: typeof schemas = [];
        await until(async () => {
          listed = await call(registry, 'GET /schemas');
          return listed.some((each) => each.id === id);
        }, `${registry} has the schema ${id}`);
        assert.deepEqual(
          listed.map(({ subject, id, schema }) => ({ subject, id, schema })),
          expected,
        );
      }
    }
  }

  /** The records expire, and their offsets are never used again. The next operation often finds the log empty. */
  private async checkQuietTopic(admin: Client): Promise<void> {
    const writes = this.sensorCount === 0 || this.deployment.random.below(2) === 0;
    const offset = async (at: 'earliest' | 'latest') =>
      (await admin.admin.offsets([{ topic: 'sensors', partition: 0, at }]))[0]!.offset;
    assert.equal(await offset('latest'), this.sensorCount);
    await until(async () => (await offset('earliest')) === this.sensorCount, 'the records of sensors expire');
    if (!writes) return;
    await using client = await this.deployment.folderOf('shop').connect();
    await using producer = client.producer();
    assert.equal((await producer.send({ topic: 'sensors', value: 'reading' })).offset, this.sensorCount++);
  }

  /** Brokers authorize a request before they look for the leader or the coordinator, so each of them is asked. */
  private async checkIsolation({ workload: { name }, folder }: RunningApplication): Promise<void> {
    const { cluster, nodes, random } = this.deployment;
    const foreign = (verb: string, names: readonly string[]) =>
      names.filter((each) => !allowed[name]!.includes(`${verb} ${each}`));
    const records = new BatchBuilder({}).append(Date.now(), null, Buffer.from('-1')).build(checksum);
    const topicData = foreign('write', topics).map((topic) => ({
      name: topic,
      partitionData: [{ index: 0, records }],
    }));
    const unreadable = foreign('read', topics).map((topic) => ({
      topic,
      partitions: [{ partition: 0, partitionMaxBytes: 1000 }],
    }));
    const undeletable = topics.map((topic) => ({ name: topic, partitions: [{ partitionIndex: 0, offset: 0n }] }));
    await using client = await folder.connect();
    for (const { id: node, host } of nodes) {
      const where = `${name} at node ${node}`;
      const written = await client.call(
        apiKey.Produce,
        { acks: -1, timeoutMs: 30_000, topicData },
        { node, newestVersion },
      );
      const read = await client.call(apiKey.Fetch, { topics: unreadable }, { node, newestVersion });
      const deleted = await client.call(apiKey.DeleteRecords, { topics: undeletable, timeoutMs: 30_000 }, { node });
      const results = [
        ...deleted.topics.flatMap((each) => each.partitions),
        ...written.responses.flatMap((each) => each.partitionResponses),
        ...read.responses.flatMap((each) => each.partitions),
      ];
      const denials = [...undeletable, ...topicData, ...unreadable].map(() => errorCode.TOPIC_AUTHORIZATION_FAILED);
      assert.deepEqual(
        results.map((each) => each.errorCode),
        denials,
        where,
      );
      for (const groupId of foreign('group', ['billing', 'mailers'])) {
        const response = await client.call(apiKey.Heartbeat, { groupId, memberId: name }, { node });
        assert.equal(response.errorCode, errorCode.GROUP_AUTHORIZATION_FAILED, where);
      }
      for (const transactionalId of foreign('transaction', ['bank'])) {
        const response = await client.call(
          apiKey.InitProducerId,
          { transactionalId, transactionTimeoutMs: 1000 },
          { node },
        );
        assert.equal(response.errorCode, errorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, where);
      }
      const subject = `${foreign('schemas', Object.keys(schemaOwners))[0]}-value`;
      const { id } = this.schemas.find((each) => each.subject === subject)!;
      const line = pick(random, [`GET /schemas/ids/${id}`, `DELETE /subjects/${subject}`, 'DELETE /config']);
      assert.equal((await folder.http(line, undefined, cluster.registryOf(host))).status, 403, `${where}: ${line}`);
    }
  }

  private async checkAlerts(): Promise<void> {
    const { cluster, hosts } = this.deployment;
    for (const host of hosts) {
      const page = await cluster.metrics(host);
      assert.deepEqual(raisedLossMetrics(page), [], host);
      // An added node has two shards only if it has got the settings of the others.
      assert.match(page, /^millrace_shards_max 2$/m, host);
    }
    // A restart resets the metrics, so the logs are checked too.
    for (const host of cluster.usedHosts) assert.deepEqual(lossLines(cluster.log(host)), [], host);
  }
}
