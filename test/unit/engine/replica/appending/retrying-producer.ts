import { errorCode, errorName } from '#engine/protocol/errors.ts';
import { testBatch } from '../../../../support/worlds/log-fixture.ts';
import type { ReplicaCluster } from '../../../../support/worlds/replica-cluster.ts';

const retriable: ReadonlySet<number> = new Set([
  errorCode.REQUEST_TIMED_OUT,
  errorCode.NOT_LEADER_OR_FOLLOWER,
  errorCode.NOT_ENOUGH_REPLICAS,
  errorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  errorCode.KAFKA_STORAGE_ERROR,
]);

/**
 * An idempotent producer: one batch at a time, sent to the current leader until it is acknowledged. Every other
 * response is a failure.
 */
export class RetryingProducer {
  isStopping = false;
  /** Set once the producer has stopped and all its batches are acknowledged. */
  isDone = false;
  readonly #cluster: ReplicaCluster;
  readonly #partition: number;
  readonly #nextTimestampMs: () => number;
  #sequence = 0;

  constructor(cluster: ReplicaCluster, partition: number, nextTimestampMs: () => number) {
    this.#cluster = cluster;
    this.#partition = partition;
    this.#nextTimestampMs = nextTimestampMs;
    this.#sendNext();
  }

  #sendNext(): void {
    this.isDone = this.isStopping;
    if (this.isDone) return;
    const count = 1 + this.#cluster.random.below(3);
    const producer = { producerId: BigInt(this.#partition), producerEpoch: 0, baseSequence: this.#sequence };
    this.#sequence += count;
    this.#send(testBatch({ count, timestampMs: this.#nextTimestampMs(), ...producer }));
  }

  #send(records: Uint8Array): void {
    const { random, clock, failures } = this.#cluster;
    const { leader } = this.#cluster.state(this.#partition);
    const to = leader === -1 ? 1 + random.below(3) : leader;
    const onResponse = (produced: { readonly errorCode: number } | null): void => {
      const code = produced?.errorCode ?? errorCode.REQUEST_TIMED_OUT;
      if (code !== 0 && !retriable.has(code)) failures.push(new Error(`${errorName(code)} to an idempotent producer`));
      else clock.schedule(1 + random.below(40), () => (code === 0 ? this.#sendNext() : this.#send(records)));
    };
    this.#cluster.produce(to, this.#partition, records, onResponse, { timeoutMs: 300 });
  }
}
