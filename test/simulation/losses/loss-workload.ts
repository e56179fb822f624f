import { apiKey } from '#engine/protocol/api-table.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { AdminClient } from '../workload/admin-client.ts';
import { topicOf } from '../workload/records.ts';
import { TopicChanges } from '../workload/topic-changes.ts';
import type { CommittedRecords } from './committed-records.ts';
import { lossTopics, recoveryTimeoutMs } from './loss-setup.ts';
import { PartitionClients } from './partition-clients.ts';

/** Every wait for the cluster ends within this much simulated time. */
const boundMs = recoveryTimeoutMs + 25_000;
const stepMs = 100;

/** Lets simulated time pass while clients use the cluster, and bounds every wait. */
export class LossWorkload {
  readonly clients: readonly PartitionClients[];
  readonly changes: TopicChanges;
  /** Without readers, damage stays hidden until a follower or a scrub meets it. */
  isReading = true;
  /** Called every two seconds of a wait. */
  whileWaiting: () => void = () => {};
  readonly #cluster: Cluster;
  readonly #random: SeededRandom;
  readonly #admin: AdminClient;

  constructor(cluster: Cluster, models: readonly CommittedRecords[]) {
    this.#cluster = cluster;
    this.#random = cluster.world.chance();
    this.#admin = new AdminClient(cluster);
    this.changes = new TopicChanges(cluster, this.#admin, cluster.world.chance());
    this.clients = models.map((model) => new PartitionClients(cluster, model));
  }

  get partitionStates() {
    const image = this.#cluster.leadersImage;
    return this.clients.map(({ model: { topic, index } }) => {
      const id = image && topicOf(image, topic);
      return id === undefined ? undefined : image!.committed.partitions(id)?.get(index);
    });
  }

  get isInSync(): boolean {
    const { isSettled, brokers } = this.#cluster;
    return (
      isSettled && this.partitionStates.every((state) => state?.isr.length === brokers.length && state.leader >= 0)
    );
  }

  async createTopics(): Promise<void> {
    const cluster = this.#cluster;
    await this.until('the cluster starts', () => cluster.nodes.every(({ hasJoined }) => hasJoined));
    const request = {
      topics: lossTopics(cluster.setup, cluster.brokers.length),
      timeoutMs: 2_000,
      validateOnly: false,
    };
    this.#admin.ask(cluster.leader!.id, apiKey.CreateTopics, 7, request, () => {});
    await this.until('the topics are created', () => this.isInSync);
  }

  /** Produces about this many batches to each partition, and changes some metadata. */
  async work(batches: number): Promise<void> {
    const random = this.#random;
    for (let count = 0; count < batches; count++) {
      for (const client of this.clients) client.produce();
      if (random.oneIn(10)) this.changes.act();
      if (random.oneIn(10)) pick(random, this.#cluster.nodes).disk.writeBack();
      await this.#run(1 + random.below(50));
    }
  }

  /** Sends a batch to each partition. After a few milliseconds, only some replicas have it. */
  produceFor(ms: number): Promise<void> {
    for (const client of this.clients) client.produce();
    return this.#run(ms);
  }

  /** Returns a test for whether every partition has acknowledged a batch that was sent after this call, or is exempt. */
  isWritableFromNow(isExempt = (_name: string) => false): () => boolean {
    const before = this.clients.map(({ sent }) => sent);
    return () =>
      this.clients.every(({ acknowledged, model }, at) => acknowledged > before[at]! || isExempt(model.name));
  }

  untilWritable(what: string): Promise<void> {
    return this.until(what, this.isWritableFromNow(), true);
  }

  readAll(): Promise<void> {
    for (const client of this.clients) client.rewind();
    this.isReading = true;
    return this.until('all records are read', () => this.clients.every(({ hasReadAll }) => hasReadAll));
  }

  pass(ms: number, isProducing = false): Promise<void> {
    const { scheduler } = this.#cluster.world;
    const endMs = scheduler.nowMs + ms;
    return this.until('time passes', () => scheduler.nowMs >= endMs, isProducing);
  }

  async until(what: string, isDone: () => boolean, isProducing = false): Promise<void> {
    for (let step = 0; !isDone(); step++) {
      if (step * stepMs > boundMs) throw new InvariantViolated(`${what} within ${boundMs} ms`, this.#describe());
      for (const client of this.clients) {
        if (isProducing && step % 4 === 0) client.produce();
        if (this.isReading && step % 2 === 0) client.fetch();
      }
      if (step % 20 === 19) this.whileWaiting();
      await this.#run(stepMs);
    }
  }

  #run(ms: number): Promise<void> {
    const { scheduler } = this.#cluster.world;
    return scheduler.run(scheduler.nowMs + ms, () => this.#cluster.look());
  }

  #describe(): string {
    const nodes = this.#cluster.nodes.map(({ id, quorum }) => `node ${id}: ${quorum?.driver.role ?? 'down'}`);
    const partitions = this.partitionStates.map((state, at) => {
      const { model, last } = this.clients[at]!;
      return `${model.name}: leader ${state?.leader}, ISR ${state?.isr}, ELR ${state?.elr}, produce ${last.produce}, fetch ${last.fetch}`;
    });
    return [...nodes, ...partitions].join('; ');
  }
}
