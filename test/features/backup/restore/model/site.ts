/** A single-node cluster, with helpers to run the model's commands and read its contents. */
import assert from 'node:assert/strict';
import { type Client, connect } from '#client/client.ts';
import { configSource, describeConfigs, resourceType } from '#client/describe-configs.ts';
import { groupOffsets } from '#client/groups.ts';
import { readStored } from '#client/read-stored.ts';
import { withRetries } from '#client/with-retries.ts';
import type { RestoreDifference } from '#features/backup/restore/differences.ts';
import { InProcessCli } from '../../../../support/clients/in-process-cli.ts';
import { TestCluster } from '../../../../support/nodes/cluster.ts';
import { startMillrace } from '../../../../support/nodes/millrace.ts';
import { until } from '../../../../support/nodes/until.ts';
import { hasOpenTransaction, offsetOf } from '../scene.ts';
import type { Log, Restored, TopicState } from './model.ts';

export const groupNames = ['readers', 'auditors', 'copier-0', 'copier-1'];

const small = {
  'offsets.topic.num.partitions': '2',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'log.cleaner.backoff.ms': '20',
  'auto.create.topics.enable': 'false',
};

interface Summary {
  readonly topics: readonly { readonly topic: string; readonly state: string }[];
  readonly differences: readonly RestoreDifference[];
}

/** Notes come before the JSON. */
export const jsonIn = (printed: string) =>
  JSON.parse(printed.slice(printed.search(/^[[{]/m)).replace(/^([\]}]).*/ms, '$1'));

export class Site {
  readonly client: Client;
  readonly millrace: InProcessCli;
  private readonly cleanups: (() => Promise<void>)[];

  private constructor(client: Client, bootstrap: string, ends: (() => Promise<void>)[]) {
    this.client = client;
    this.millrace = new InProcessCli(bootstrap);
    this.cleanups = ends;
  }

  /** All sites with `hasFixedId` have the same cluster id. */
  static async start(hasFixedId: boolean, more: Readonly<Record<string, string>> = {}): Promise<Site> {
    const ends: (() => Promise<void>)[] = [];
    const life = { after: (run: () => Promise<void>) => void ends.push(run) };
    const properties = { ...small, ...more };
    const bootstrap = hasFixedId
      ? (await TestCluster.start([{ id: 1, properties }], life)).bootstrap()
      : (await startMillrace({ properties }, life)).bootstrap;
    return new Site(await connect({ bootstrap, retryBackoffMs: 5 }), bootstrap, ends);
  }

  /** Checks that a restore with differences writes nothing until it gets the flag. */
  async restore(line: string): Promise<Restored> {
    const command = `backup restore ${line} --format json`;
    const { printed, ended } = this.millrace.begin(command);
    const needsFlag = (await ended) !== 0;
    if (needsFlag) {
      assert.match(printed.text, /^Difference: .*add --accept-differences/ms);
      assert.deepEqual(await this.topicNames(), []);
    }
    const summary: Summary = jsonIn(
      needsFlag ? await this.millrace.run(`${command} --accept-differences`) : printed.text,
    );
    assert.equal(
      summary.differences.some((each) => each.needsFlag),
      needsFlag,
    );
    const topics = new Map<string, TopicState & { timeMs: number }>();
    for (const { topic, state } of summary.topics) {
      topics.set(topic, { ...(await this.read(topic)), timeMs: Date.parse(state) });
    }
    return { topics, differences: summary.differences };
  }

  /** Reads the topic with read_committed. No transaction may be open. */
  async read(topic: string): Promise<TopicState> {
    const { client } = this;
    const [described] = await describeConfigs(client, [{ type: resourceType.topic, name: topic }]);
    const own = described!.filter((each) => each.configSource === configSource.topic);
    const configs = own.filter(({ name }) => name !== 'remote.storage.enable').map(({ name, value }) => [name, value]);
    const committed = await Promise.all(groupNames.map((group) => groupOffsets(client, group)));
    const logs: Log[] = [];
    for (const { partition } of (await client.admin.topic(topic)).partitions) {
      const from = { topic, partition };
      const startOffset = await offsetOf(client, from, 'earliest');
      assert.ok(!(await hasOpenTransaction(client, from)), `${topic}-${partition} has an open transaction`);
      const records = (await withRetries(() => Array.fromAsync(readStored(client, from)))).map(
        ({ offset, key, value }) => {
          return { offset, key: Buffer.from(key!).toString(), value: value && Buffer.from(value).toString() };
        },
      );
      const offsets = groupNames.flatMap((group, index) =>
        committed[index]!.filter((each) => each.topic === topic && each.partition === partition).map(({ offset }) => [
          group,
          offset,
        ]),
      );
      logs.push({ startOffset, records, offsets: Object.fromEntries(offsets) });
    }
    return { configs: Object.fromEntries(configs), logs };
  }

  /** Also waits until the groups' offsets for the topic are deleted. */
  async deleteTopic(name: string): Promise<void> {
    await this.client.admin.deleteTopic(name);
    for (const group of groupNames) {
      await until(async () => (await groupOffsets(this.client, group)).every(({ topic }) => topic !== name));
    }
  }

  async topicNames(): Promise<string[]> {
    return (await this.client.admin.topics()).filter((name) => !name.startsWith('__'));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    for (const end of this.cleanups) await end();
  }
}
