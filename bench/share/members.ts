/** Share group members for load tests. They acknowledge the acquired ranges without decoding any records. */
import type { KnownBroker } from '#client/broker.ts';
import { KnownCluster } from '#client/cluster.ts';
import type { ClientConnections } from '#client/connections.ts';
import { throwIfError } from '#client/errors.ts';
import { acknowledgeTypes } from '#client/share/acknowledgements.ts';
import { ShareMember } from '#client/share/member.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { AcquiredRecords } from '#engine/protocol/generated/share-fetch-response.js';
import type { Topic } from '../load/topic.ts';

export interface LockLimit {
  readonly maxRecords: number;
  /** Uses `record_limit` instead of `batch_optimized`. */
  readonly isStrict: boolean;
}

const fetchWaitMs = 500;
/** The number of members that join or connect concurrently. */
const membersAtOnce = 50;

/** A member that reads a single-partition topic. Any broker error aborts the run. */
export class LoadMember {
  private readonly member: ShareMember;
  private readonly connections: ClientConnections;
  private readonly assigned = Promise.withResolvers<void>();
  private readonly groupId: string;
  private readonly topic: Topic;
  private broker!: KnownBroker;
  private epoch = 0;
  private locked: readonly AcquiredRecords[] = [];

  constructor(cluster: KnownCluster, groupId: string, topic: Topic) {
    this.groupId = groupId;
    this.topic = topic;
    this.connections = cluster.openConnections();
    this.member = new ShareMember(cluster, groupId, [topic.name], {
      assigned: (partitions) => partitions.length > 0 && this.assigned.resolve(),
      failed: this.assigned.reject,
    });
  }

  async join(port: number): Promise<void> {
    this.member.start();
    this.broker = await this.connections.to({ host: '127.0.0.1', port });
  }

  /** Resolves when the member has been assigned the partition. */
  ready(): Promise<void> {
    return this.assigned.promise;
  }

  /** Opens the share session. Returns the number of records consumed in doing so. */
  async open(): Promise<number> {
    const count = await this.fetch({ maxRecords: 1, isStrict: true });
    await this.accept();
    return count;
  }

  /** Accepts the acquired records and acquires more in the same request. Returns the number acquired. */
  async fetch({ maxRecords, isStrict }: LockLimit): Promise<number> {
    const limits = { maxWaitMs: fetchWaitMs, minBytes: 1, maxBytes: 1024 * 1024, maxRecords, batchSize: maxRecords };
    const response = await this.broker.call(apiKey.ShareFetch, {
      ...this.nextRequest(),
      ...limits,
      shareAcquireMode: Number(isStrict),
    });
    throwIfError(response.errorCode, 'ShareFetch', response.errorMessage);
    const data = response.responses[0]?.partitions[0];
    if (data === undefined) return 0;
    throwIfError(data.acknowledgeErrorCode, 'an acknowledgement', data.acknowledgeErrorMessage);
    throwIfError(data.errorCode, 'ShareFetch', data.errorMessage);
    this.locked = data.acquiredRecords;
    return this.locked.reduce((sum, { firstOffset, lastOffset }) => sum + Number(lastOffset - firstOffset) + 1, 0);
  }

  /** Accepts the acquired records, and waits until the broker has persisted the acknowledgement. */
  async accept(): Promise<void> {
    if (this.locked.length === 0) return;
    const response = await this.broker.call(apiKey.ShareAcknowledge, this.nextRequest());
    throwIfError(response.errorCode || response.responses[0].partitions[0].errorCode, 'ShareAcknowledge');
  }

  async leave(): Promise<void> {
    await this.connections.close();
    await this.member.close();
  }

  private nextRequest() {
    const acknowledgementBatches = this.locked.map(({ firstOffset, lastOffset }) => {
      return { firstOffset, lastOffset, acknowledgeTypes: [acknowledgeTypes.accept] };
    });
    this.locked = [];
    const topics = [{ topicId: this.topic.id, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }];
    return { groupId: this.groupId, memberId: this.member.id, shareSessionEpoch: this.epoch++, topics };
  }
}

/** Runs `work` once every member has been assigned the partition. The members then leave the group. */
export async function withMembers<T>(
  { port, group, topic, count }: { port: number; group: string; topic: Topic; count: number },
  work: (members: readonly LoadMember[]) => Promise<T>,
): Promise<T> {
  await using cluster = new KnownCluster({ bootstrap: `127.0.0.1:${port}`, clientId: 'bench' });
  const members = Array.from({ length: count }, () => new LoadMember(cluster, group, topic));
  const ready = Promise.all(members.map((member) => member.ready()));
  const joined = async (): Promise<void> => {
    for (let at = 0; at < count; at += membersAtOnce) {
      await Promise.all(members.slice(at, at + membersAtOnce).map((member) => member.join(port)));
    }
  };
  try {
    await Promise.all([joined(), ready]);
    return await work(members);
  } finally {
    await Promise.all(members.map((member) => member.leave()));
  }
}
