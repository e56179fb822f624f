/** A cluster as seen by an operator and an application, independent of the mirroring code. */
import { type Client, connect } from '#client/client.ts';
import { commitOffsets, groupOffsets } from '#client/groups.ts';
import { withRetries } from '#client/with-retries.ts';
import { type Cluster, type ClusterOptions, startCluster } from '#features/embed/index.ts';
import { InProcessCli } from '../../support/clients/in-process-cli.ts';
import { until } from '../../support/nodes/until.ts';

export class OperatedSite extends InProcessCli implements AsyncDisposable {
  readonly cluster: Cluster;
  readonly client: Client;
  /** The flags that another site uses to mirror this one. */
  readonly asSource: string;

  private constructor(cluster: Cluster, client: Client) {
    super(cluster.address);
    this.cluster = cluster;
    this.client = client;
    this.asSource = `--from ${cluster.address} --refresh-interval 200ms`;
  }

  static async start(properties: ClusterOptions['properties'] = {}, nodes = 1): Promise<OperatedSite> {
    const cluster = await startCluster({
      nodes,
      logLevel: 'silent',
      properties: { 'auto.create.topics.enable': false, ...properties },
    });
    return new OperatedSite(cluster, await connect({ bootstrap: cluster.address }));
  }

  /** Creates a topic with one partition and the records a, b and c, each in its own batch. */
  async fill(topic: string, configs = {}): Promise<void> {
    await this.cluster.createTopics({ [topic]: { partitions: 1, configs } });
    await this.write(topic, 'abc');
  }

  /** Each value is also its key. */
  async write(topic: string, values: Iterable<string>, partition = 0): Promise<void> {
    await using producer = this.client.producer();
    for (const value of values) await producer.send({ topic, partition, key: value, value });
  }

  async text(topic: string): Promise<string> {
    return (await this.cluster.read(topic)).map(({ value }) => value).join('');
  }

  async offset(topic: string, at: 'earliest' | 'earliest-local' | 'latest', partition = 0): Promise<number> {
    const [found] = await this.client.admin.tryOffsets([{ topic, partition, at }]);
    return 'offset' in found ? found.offset : -1;
  }

  untilEnd(topic: string, end: number): Promise<void> {
    return until(async () => (await this.offset(topic, 'latest')) === end, `${topic} ends at ${end}`);
  }

  commit(group: string, topic: string, offset: number, partition = 0): Promise<void> {
    return withRetries(() =>
      commitOffsets(this.client, group, [{ topic, partition, offset, leaderEpoch: -1, metadata: '' }]),
    );
  }

  /** Returns -1 if the group has no committed offset. */
  async committed(group: string, topic: string, partition = 0): Promise<number> {
    const all = await withRetries(() => groupOffsets(this.client, group));
    return all.find((each) => each.topic === topic && each.partition === partition)?.offset ?? -1;
  }

  promote(words: string, status = 0): Promise<string> {
    return this.run(`mirror promote --quiet-period 0s --timeout 100s ${words}`, status);
  }

  /** Repeats a command until its output matches `pattern` and it exits with `status`. */
  async untilPrints(line: string, pattern: RegExp, status = 0): Promise<void> {
    let text = '';
    await until(async () => {
      const { printed, ended } = this.begin(line);
      const found = await ended;
      text = printed.text;
      return found === status && pattern.test(text);
    }).catch((cause) =>
      Promise.reject(new Error(`${line} did not print ${pattern} and end with ${status}:\n${text}`, { cause })),
    );
  }

  async restart(how: 'stop' | 'kill' = 'kill', index = 0): Promise<void> {
    await this.cluster.nodes[index][how]();
    await this.cluster.nodes[index].start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close();
    await this.cluster.stop();
  }
}
