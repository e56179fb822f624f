/** Consumers that read a topic with three replicas from beginning to end, again and again. */
import type { BenchCluster } from '../cluster/cluster.ts';
import { leaders } from '../cluster/load.ts';
import { createClusterTopic, deleteClusterTopic } from '../cluster/topics.ts';
import { batchOf } from '../load/batches.ts';
import { fetchFrames } from '../load/frames.ts';
import { runClient } from '../load/run-client.ts';
import type { Topic } from '../load/topic.ts';
import { fillTopic } from '../load/topics.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Rounds } from '../report.ts';
import { measuredRounds } from '../rounds.ts';

const partitions = 6;
const partitionBytes = 1024 * 1024;
/** Batches of each partition: all together exceed the CPU's caches. */
const batches = 2048;

/** A consumer has a connection to each node. */
export async function consumerRounds(
  clusters: readonly BenchCluster[],
  count: number,
  options: Options,
  progress: Progress,
): Promise<Rounds> {
  const batch = await batchOf({ recordBytes: 100, batchBytes: 8192 }, 0);
  const topics = new Map<BenchCluster, Topic>();
  try {
    for (const cluster of clusters) {
      const topic = await createClusterTopic(cluster, `claim${Date.now()}`, partitions);
      topics.set(cluster, topic);
      const ports = cluster.nodes.map(({ port }) => port);
      await fillTopic(ports, topic, batch, batches);
    }
    const connections = 3 * count;
    return await measuredRounds(clusters, options, progress, async (cluster) => {
      const topic = topics.get(cluster)!;
      const frames = await fetchFrames({ topic, connections, partitionBytes, batch, batches });
      const round = await runClient(leaders(cluster, partitions), frames, {
        connections,
        threads: Math.min(options.threads, count),
        inFlight: 1,
        warmUpMs: options.warmUpSeconds * 1000,
        durationMs: options.seconds * 1000,
        maxBytes: Number.MAX_SAFE_INTEGER,
        acks: 1,
        gather: 1,
      });
      const bytesASecond = round.bytesReceived / round.seconds;
      return { 'records/s': (bytesASecond / batch.bytes.length) * batch.records, 'MB/s': bytesASecond / 1e6 };
    });
  } finally {
    for (const [cluster, topic] of topics) await deleteClusterTopic(cluster, topic);
  }
}
