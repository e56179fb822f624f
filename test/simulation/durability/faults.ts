/** The faults that only durable topics survive. */
import { metaPropertiesFileName } from '#engine/quorum/meta-properties.ts';
import { metadataTopicName } from '#engine/quorum/partition-raft-log.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import type { Coverage } from '../coverage.ts';
import { topicOf } from '../workload/records.ts';

const stalledMs = 10_000;

const anyBroker = ({ brokers }: Cluster, random: SeededRandom): SimulatedNode => brokers[random.below(brokers.length)]!;

export const durabilityFaults = {
  'slow flushes': (cluster: Cluster, random: SeededRandom) => {
    const { disk } = anyBroker(cluster, random);
    disk.flushMs = 50 + random.below(random.oneIn(2) ? 500 : 8_000);
    return () => {
      disk.flushMs = 0;
    };
  },
  'power failure with late boots': (cluster: Cluster, random: SeededRandom) => cutPowerOfAll(cluster, random, false),
  'power failure with a lost disk': (cluster: Cluster, random: SeededRandom) => cutPowerOfAll(cluster, random, true),
};

/**
 * One replica of a partition has not flushed for a while when the power fails, and the others boot late or have lost their
 * disk. It waits for a settled cluster, which commits records, and in which no earlier disk is still being filled again.
 */
function cutPowerOfAll(cluster: Cluster, random: SeededRandom, losesDisk: boolean): () => void {
  const { world, nodes } = cluster;
  const later = (delayMs: number, act: () => void) =>
    world.scheduler.after(delayMs, () => {
      if (!world.isCalm) act();
    });
  const cut = ([slow, second, ...others]: readonly SimulatedNode[]): void => {
    const isEmptied = losesDisk && cluster.isSettled;
    for (const node of nodes) node.powerOff();
    slow.disk.flushMs = 0;
    if (isEmptied) empty(second, world.coverage);
    const late = isEmptied || random.oneIn(2) ? others : [second, ...others];
    for (const node of nodes) later(random.below(500) + (late.includes(node) ? 8_000 : 0), () => node.start());
  };
  const begin = (): void => {
    if (!cluster.isSettled || cluster.brokers.some(({ disk }) => disk.flushMs === stalledMs)) later(200, begin);
    else {
      const replicas = replicasFromAny(cluster, random);
      replicas[0].disk.flushMs = stalledMs;
      later(300 + random.below(900), () => cut(replicas));
    }
  };
  begin();
  return () => {};
}

/** The leader comes first more often than not, because it is the likeliest to be elected again. */
function replicasFromAny({ leadersImage, nodes, setup }: Cluster, random: SeededRandom): SimulatedNode[] {
  const partitions = leadersImage!.committed.partitions(topicOf(leadersImage!)!)!;
  const { replicas, leader } = partitions.get(random.below(setup.dataPartitions))!;
  const first = random.oneIn(2) ? replicas.indexOf(leader) : random.below(replicas.length);
  return replicas.map((_, index) => nodes.find(({ id }) => id === replicas[(first + index) % replicas.length])!);
}

/** The metadata log stays, because the losses of controllers have their own runs (../losses). */
function empty({ disk }: SimulatedNode, coverage: Coverage): void {
  coverage.count('a disk is emptied');
  const { [metaPropertiesFileName]: meta, ...files } = disk.contents();
  const kept = Object.entries(files).filter(([path]) => path.startsWith(metadataTopicName) || /^bootstrap/.test(path));
  const lines = new TextDecoder().decode(meta).split('\n');
  const formatted = lines.filter((line) => !/^(millrace\.journals|version)=/.test(line)).concat('version=1\n');
  disk.replaceAll({
    ...Object.fromEntries(kept),
    [metaPropertiesFileName]: new TextEncoder().encode(formatted.join('\n')),
  });
}
