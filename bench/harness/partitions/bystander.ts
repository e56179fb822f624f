/** A light producer and consumer on a separate topic, which measure how the stress test affects other clients. */
import type { BenchTarget } from '../cluster/target.ts';
import { fixedConfigs } from '../cluster/topics.ts';
import { Histogram } from '../load/histogram.ts';
import { defaultWorkload, type Workload } from '../load/workload.ts';
import type { Verification } from '../results/report.ts';
import type { Session } from '../session.ts';
import { stallTimeoutMs } from './partition-set.ts';

const workload: Workload = {
  ...defaultWorkload,
  recordBytes: 100,
  partitions: 6,
  producers: 1,
  consumers: 1,
  rate: 200,
};
const times = { durationMs: Number.POSITIVE_INFINITY, leadInMs: 0, graceMs: stallTimeoutMs, lossTimeoutMs: 10_000 };

export interface BystanderResult {
  /** The time from each record's due time to its acknowledgement. */
  readonly latency: Histogram;
  readonly verified: Verification;
}

export class Bystander {
  private readonly session: Session;
  private readonly target: BenchTarget;
  private readonly topic: string;

  private constructor(session: Session, target: BenchTarget, topic: string) {
    this.session = session;
    this.target = target;
    this.topic = topic;
  }

  /** The node that will be killed may be a follower of the bystander's partitions, but never their leader. */
  static async create(
    session: Session,
    target: BenchTarget,
    replicas: number,
    victim: number | null,
  ): Promise<Bystander> {
    const { brokers, topics } = target;
    const leaders = brokers.filter((node) => node !== victim);
    const replicasOf = (partition: number): number[] => {
      const first = brokers.indexOf(leaders[partition % leaders.length]);
      return Array.from({ length: replicas }, (_, place) => brokers[(first + place) % brokers.length]);
    };
    const name = topics.newName();
    const spec = { name, partitions: workload.partitions, replicas: replicasOf, configs: fixedConfigs };
    await topics.create([spec], session.signal);
    return new Bystander(session, target, name);
  }

  /** Sends 200 records per second while the work runs. */
  async during(work: () => Promise<unknown>): Promise<BystanderResult> {
    const { generator, signal } = this.session;
    const { bootstrap, properties, topics, disk } = this.target;
    const partitions = await topics.open([this.topic], signal);
    const maxBytes = disk.roundBytes;
    signal.throwIfAborted();
    await generator.prepare({ ...times, bootstrap, properties, workload, partitions, maxBytes, isConcurrent: true });
    const producing = generator.produce();
    const working = work().finally(() => generator.end());
    // Wait for the work to finish before a failure triggers the cleanup.
    for (const each of await Promise.allSettled([working, producing])) {
      if (each.status === 'rejected') throw each.reason;
    }
    const { records } = await generator.consume();
    const { produceLatency, lost, duplicates, reordered } = await generator.finish();
    return {
      latency: Histogram.of(produceLatency),
      verified: { records: records + lost, lost, duplicates, reordered },
    };
  }
}
