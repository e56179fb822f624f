import { partitionName } from '../../../client/ask-leaders.ts';
import { type Client, connect } from '../../../client/client.ts';
import { type DescribedTopic, describeAllTopics } from '../../../client/describe-topics.ts';
import { KafkaError, NoResponse } from '../../../client/errors.ts';
import type { ConnectSettings } from '../../../client/settings.ts';
import { allGroups, type KnownGroup } from '../groups/all-groups.ts';
import { progressOf } from '../groups/progress.ts';
import type { Range } from '../ranges.ts';
import type { TopicHistory, TopicState } from './topic-history.ts';

/** The topics with the first names are looked at, until they have so many partitions. */
const maxPartitions = 10_000;
/** So that a broker responds to others in between. */
const partitionsAtOnce = 1000;
/** After a look that takes long, the pause is so many times as long, but at most so many usual pauses. */
const pauseFactor = 10;
/** While a node is away, the others are looked at all the same. */
const shortTimeouts = { connectTimeoutMs: 3000, requestTimeoutMs: 5000, callTimeoutMs: 5000 };

export interface SamplerOptions {
  /** In the gateway's own name. What callers may see is decided when they ask. */
  readonly cluster: ConnectSettings;
  readonly history: TopicHistory;
  readonly everyMs?: number;
  /** Gets an error that the cluster has not caused. No further look follows. */
  readonly failed: (error: unknown) => void;
}

const usualEveryMs = 30_000;

/** Looks at topics and groups again and again, as a client, so that the console can show the last hours. */
export class TopicSampler implements AsyncDisposable {
  private readonly options: SamplerOptions;
  private readonly everyMs: number;
  /** The last known ends. A partition may have no leader for a while. */
  private readonly ends = new Map<string, number>();
  private groups: readonly KnownGroup[] = [];
  private client: Client | undefined;
  private timer: NodeJS.Timeout | undefined;
  private running: Promise<void> | undefined;
  private isClosed = false;

  constructor(options: SamplerOptions) {
    this.options = options;
    this.everyMs = options.everyMs ?? usualEveryMs;
    this.wait(this.everyMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isClosed = true;
    clearTimeout(this.timer);
    const { client } = this;
    // This ends the look that is in progress, unless that is still connecting.
    await client?.close();
    await this.running;
    if (this.client !== client) await this.client?.close();
  }

  private wait(ms: number): void {
    if (this.isClosed) return;
    this.timer = setTimeout(() => {
      this.running = this.look();
    }, ms);
    this.timer.unref();
  }

  private async look(): Promise<void> {
    const startMs = performance.now();
    try {
      this.client ??= await connect({ ...shortTimeouts, ...this.options.cluster });
      const topics = await this.sample(this.client);
      this.options.history.note(Date.now(), topics);
    } catch (error) {
      // The cluster does not respond, or not yet. The next look comes anyway, and the charts show the gap.
      if (!isOfCluster(error)) {
        this.options.failed(error);
        return;
      }
    }
    const pauseMs = pauseFactor * Math.min(this.everyMs, performance.now() - startMs);
    this.wait(Math.max(this.everyMs, pauseMs));
  }

  private async sample(client: Client): Promise<Map<string, TopicState>> {
    const topics = await firstTopics(client);
    const places = topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition, leader }) => ({ topic, partition, leader })),
    );
    const known = new Set(places.map(partitionName));
    for (const name of this.ends.keys()) if (!known.has(name)) this.ends.delete(name);
    const led = places.filter(({ leader }) => leader >= 0);
    for (let start = 0; start < led.length; start += partitionsAtOnce) {
      const some = led.slice(start, start + partitionsAtOnce);
      const found = await client.admin.tryOffsets(
        some.map(({ topic, partition }) => ({ topic, partition, at: 'latest' })),
      );
      for (const each of found) if ('offset' in each) this.ends.set(partitionName(each), each.offset);
    }
    const behind = await this.lags(client);
    return new Map(
      topics.map(({ name: topic, partitions }) => {
        const written = partitions.reduce(
          (sum, { partition }) => sum + (this.ends.get(partitionName({ topic, partition })) ?? 0),
          0,
        );
        const leaders = partitions.map(({ leader }) => leader);
        return [topic, { written, leaders, behind: behind.get(topic) ?? new Map() }];
      }),
    );
  }

  /** By topic and group. While a coordinator is away, the last offsets count. */
  private async lags(client: Client): Promise<Map<string, Map<string, number>>> {
    const ranges = new Map([...this.ends].map(([name, end]): [string, Range] => [name, { start: 0, end }]));
    const topics = new Map<string, Map<string, number>>();
    try {
      this.groups = await allGroups(client, false);
    } catch (error) {
      if (!isOfCluster(error)) throw error;
    }
    for (const group of this.groups) {
      for (const { topic, behind } of progressOf(group, ranges)) {
        if (behind === null) continue;
        const groups = topics.get(topic) ?? new Map<string, number>();
        groups.set(group.name, (groups.get(group.name) ?? 0) + behind);
        topics.set(topic, groups);
      }
    }
    return topics;
  }
}

function isOfCluster(error: unknown): boolean {
  return error instanceof KafkaError || error instanceof NoResponse;
}

async function firstTopics(client: Client): Promise<DescribedTopic[]> {
  const topics: DescribedTopic[] = [];
  let count = 0;
  for await (const topic of describeAllTopics(client)) {
    count += topic.partitions.length;
    if (count > maxPartitions) break;
    if (!topic.isInternal) topics.push(topic);
  }
  return topics;
}
