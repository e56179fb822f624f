import { confluentNames } from './catalog.ts';
import type { Exposition } from './exposition.ts';
import type { MetricsSource } from './metrics-source.ts';

/** Repeats metrics under the names of Confluent's dashboards. Call this after all other metrics are written. */
export function collectAliases(out: Exposition, { shards, servesStrimzi }: MetricsSource): void {
  const written = new Map(out.families.map(({ name, samples }) => [name, samples]));
  const repeat = (name: string, alias: string): void => {
    out.begin(alias);
    for (const { value, labels } of written.get(name) ?? []) out.sample(value, ...labels.map(([, text]) => text));
  };
  for (const [name, alias] of confluentNames) repeat(name, alias);
  if (shards === 0) return;
  // The dashboards only add this metric up, so it needs no series for each partition.
  if (servesStrimzi !== true)
    repeat('kafka_server_replicamanager_underminisrpartitioncount', 'kafka_cluster_partition_underminisr');
  out.single('kafka_server_brokertopicmetrics_producemessageconversionspersec', 0);
  out.single('kafka_server_brokertopicmetrics_fetchmessageconversionspersec', 0);
}
