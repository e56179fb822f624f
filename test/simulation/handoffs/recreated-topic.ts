import { apiKey } from '#engine/protocol/api-table.ts';
import { BatchBuilder } from '#engine/protocol/records/batch-builder.ts';
import { checksum } from '#native/checksum.ts';
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { durableConfigs, minIsrConfigs } from '../durability/durable-setup.ts';
import type { AdminClient } from '../workload/admin-client.ts';
import { DataClient } from '../workload/data-client.ts';
import { topicOf } from '../workload/records.ts';

export const recreatedTopic = 'recreated';

/** Repeatedly creates, fills and deletes a topic, so that slots move while its directories are created and removed. */
export function keepRecreating(cluster: Cluster, admin: AdminClient, random: SeededRandom): void {
  const { world } = cluster;
  const client = new DataClient(cluster);
  const builder = new BatchBuilder({});
  builder.append(1_700_000_000_000, null, new Uint8Array(8));
  const batch = builder.build(checksum);
  const wanted = { name: recreatedTopic, numPartitions: 2, replicationFactor: 3, assignments: [] };
  const topics = [{ ...wanted, configs: [...minIsrConfigs(cluster.setup), ...durableConfigs(cluster.setup)] }];
  const act = (): void => {
    const { leader, leadersImage: image } = cluster;
    if (leader === undefined || image === undefined) return;
    const ask = (key: number, version: number, request: object): void =>
      admin.ask(leader.id, key, version, { ...request, timeoutMs: 2_000 }, () => {});
    const topic = topicOf(image, recreatedTopic);
    if (topic === undefined) ask(apiKey.CreateTopics, 7, { topics, validateOnly: false });
    else if (random.oneIn(5)) ask(apiKey.DeleteTopics, 6, { topics: [{ name: recreatedTopic }] });
    else {
      const index = random.below(2);
      const to = image.committed.partitions(topic)?.get(index)?.leader ?? -1;
      client.produce(to < 0 ? pick(random, cluster.brokers).id : to, recreatedTopic, index, batch, () => {});
    }
  };
  const next = (): void => {
    if (world.isCalm) return;
    act();
    world.scheduler.after(random.below(300), next);
  };
  next();
}
