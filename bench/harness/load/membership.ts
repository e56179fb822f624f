/** A consumer's membership in a group of its own, with the default intervals of Apache Kafka's consumer. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { KnownCluster } from '#client/cluster.ts';
import { GroupMember } from '#client/group-member.ts';
import type { ConsumerPosition } from './fetch-session.ts';

const commitIntervalMs = 5000;
const timeouts = { sessionTimeoutMs: 45_000, heartbeatMs: 3000, rebalanceTimeoutMs: 300_000 };

/** All methods throw KafkaError or NoResponse. */
export class LoadMembership {
  /** Only offsets that have advanced are committed, as in librdkafka and franz-go. */
  readonly uncommitted = new Set<ConsumerPosition>();
  private readonly member: GroupMember;
  private readonly topic: string;

  constructor(cluster: KnownCluster, group: string, topic: string) {
    this.member = new GroupMember(cluster, { ...timeouts, group, instanceId: null, assignors: ['range'] });
    this.topic = topic;
  }

  async join(): Promise<void> {
    await this.member.join([this.topic]);
  }

  /** Commits periodically, and once more when the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    // Real consumers start at different times, so they do not commit together.
    for (let waitMs = Math.random() * commitIntervalMs; !signal.aborted; waitMs = commitIntervalMs) {
      await sleep(waitMs, undefined, { signal }).catch((error: unknown) => {
        if (!signal.aborted) throw error;
      });
      await this.commit();
    }
    await this.commit();
  }

  close(): Promise<void> {
    return this.member.close();
  }

  private async commit(): Promise<void> {
    this.member.use();
    if (this.member.mustJoin) await this.join();
    const offsets = [...this.uncommitted].map(({ partition: { topic, partition }, offset }) => {
      return { topic, partition, offset };
    });
    this.uncommitted.clear();
    await this.member.commit(offsets);
  }
}
