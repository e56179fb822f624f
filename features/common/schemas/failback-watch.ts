import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import { mirrorEpochLead, mirrorNameKey } from '#engine/base/mirror.ts';
import { errorCode } from '#engine/protocol/errors.ts';

const readTimeoutMs = 10_000;

/**
 * Detects a failback, which deliberately truncates the schema topic and appends the other cluster's records. The
 * registry must then reload the topic, whereas any other truncation means lost schemas. All methods throw KafkaError or
 * NoResponse.
 */
export class FailbackWatch {
  private readonly topic: string;
  /**
   * The leader epoch at which the topic was last writable and consistent with the state. Adopting a topic raises its
   * epoch by a large step.
   */
  private writableEpoch: number | null = null;
  private last: Pick<ConsumerRecord, 'offset' | 'timestampMs'> | null = null;

  constructor(topic: string) {
    this.topic = topic;
  }

  /** Called before the empty state is loaded from this topic. */
  async begin(client: Client, topic: KnownTopic): Promise<void> {
    this.last = null;
    this.writableEpoch = (await this.isMirrored(client, topic)) ? null : epochOf(topic);
  }

  applied({ offset, timestampMs }: ConsumerRecord): void {
    this.last = { offset, timestampMs };
  }

  /** Whether a mirror has replaced records that the state has. The log may have grown past them since. */
  async isReplaced(client: Client): Promise<boolean> {
    const { last, writableEpoch } = this;
    const topic = last === null ? null : await client.admin.findTopic(this.topic);
    if (last === null || topic === null) return false;
    if (writableEpoch !== null && epochOf(topic) - writableEpoch < mirrorEpochLead) return false;
    const isMirrored = await this.isMirrored(client, topic);
    const place = { topic: this.topic, partition: 0 };
    const [end] = await client.admin.offsets([{ ...place, at: 'latest' }]);
    if (end!.offset <= last.offset) return true;
    await using reader = client.reader({ partitions: [{ ...place, from: last.offset }], fetchWaitMs: 10 });
    const [found] = await reader.read({ maxRecords: 1, maxWaitMs: readTimeoutMs });
    if (found?.offset !== last.offset || found.timestampMs !== last.timestampMs) return true;
    if (!isMirrored) this.writableEpoch = epochOf(topic);
    return false;
  }

  private async isMirrored(client: Client, topic: KnownTopic): Promise<boolean> {
    if (epochOf(topic) < mirrorEpochLead) return false;
    try {
      const [configs] = await describeConfigs(client, [{ type: resourceType.topic, name: this.topic }]);
      return configs!.some(({ name, value }) => name === mirrorNameKey && value);
    } catch (error) {
      // The registry does not require DescribeConfigs. Without it, the high leader epoch is the only evidence.
      if (error instanceof KafkaError && error.code === errorCode.TOPIC_AUTHORIZATION_FAILED) return true;
      throw error;
    }
  }
}

function epochOf({ partitions }: KnownTopic): number {
  return partitions[0]?.leaderEpoch ?? 0;
}
