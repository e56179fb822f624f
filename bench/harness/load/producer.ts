/** A producer of prebuilt batches, with a connection and a queue for each leader. */
import type { KnownCluster } from '#client/cluster.ts';
import { throwIfError } from '#client/errors.ts';
import { withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { LeaderQueue, type ProducerContext, type QueueOwner } from './leader-queue.ts';
import { LeaderConnections } from './leaders.ts';
import { Schedule } from './schedule.ts';

export class LoadProducer {
  readonly queues: readonly LeaderQueue[];
  private readonly context: ProducerContext;
  private readonly state: QueueOwner;

  /**
   * `slots` are indexes into the context's partitions. `startShare` selects the first one to use, as a fraction of the
   * list.
   */
  constructor(context: ProducerContext, index: number, slots: readonly number[], startShare: number) {
    const { cluster, partitions } = context;
    const own = slots.map((slot) => partitions[slot]);
    const leaders = new LeaderConnections(cluster, own, false);
    this.context = context;
    this.state = { index, leaders, inFlightByLeader: new Map(), producerId: -1, producerEpoch: -1 };
    const byLeader = [...Map.groupBy(slots, (slot) => partitions[slot].leader).values()];
    this.queues = byLeader.map((led) => new LeaderQueue(context, this.state, led, startShare));
  }

  async connect(): Promise<void> {
    const { leaders } = this.state;
    await withRetries((isRetry) => (isRetry ? leaders.reconnect() : leaders.connect()));
    if (this.context.workload.isIdempotent) Object.assign(this.state, await initProducerId(this.context.cluster));
  }

  /** Divides its share of the rate among the queues, and staggers them so that the brokers get an even stream. */
  start(startMs: number, endMs: number, rate: number | null): void {
    const { queues } = this;
    const { index } = this.state;
    const { producers } = this.context.workload;
    const partitionCount = queues.reduce((sum, { slots }) => sum + slots.length, 0);
    for (const [at, queue] of queues.entries()) {
      const intervalMs = rate === null ? 0 : ((1000 * producers) / rate) * (partitionCount / queue.slots.length);
      const phase = (index / producers + ((at + index) % queues.length)) / queues.length;
      queue.start(new Schedule(startMs + phase * intervalMs, endMs, intervalMs));
    }
  }

  close(): Promise<void> {
    return this.state.leaders.close();
  }
}

/** Throws KafkaError or NoResponse. */
export function initProducerId(cluster: KnownCluster): Promise<{ producerId: number; producerEpoch: number }> {
  return withRetries(async () => {
    const broker = await cluster.anyNode();
    const response = await broker.call(apiKey.InitProducerId, { transactionalId: null, transactionTimeoutMs: 60_000 });
    throwIfError(response.errorCode, 'InitProducerId');
    return { producerId: Number(response.producerId), producerEpoch: response.producerEpoch };
  });
}
