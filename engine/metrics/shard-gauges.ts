import { arenaClass } from '../ring/arena.ts';
import type { Mesh } from '../threads/mesh.ts';
import type { CleanerGauge, GaugeName, GroupGauge } from './cell-layout.ts';
import type { Metrics } from './metrics.ts';

type OwnGauges = Pick<
  Record<GaugeName, number>,
  | 'openPartitions'
  | 'requestsInFlight'
  | 'waiting'
  | 'fetchCalls'
  | 'fetchSessions'
  | 'shareSessions'
  | 'shareSessionPartitions'
  | 'shareFetches'
  | 'heapBytes'
  | 'replicaMaxLag'
  | 'delayedRecords'
  | 'retryDeadLetters'
  | 'indexBytes'
  | 'producerEntries'
  | 'producerBytes'
  | 'schemaTopicRefused'
  | 'unrepairedRanges'
  | GroupGauge
  | CleanerGauge
>;

/** Records a shard's current resource usage. It runs on the shard's heartbeat, outside the request path. */
export function recordShardGauges(metrics: Metrics, mesh: Mesh, own: OwnGauges): void {
  const { slabs, freeSlabs, liveChunks, usedBytesByClass } = mesh.arena.stats();
  metrics.set('ingressBytes', usedBytesByClass[arenaClass.ingress]!);
  metrics.set('fetchBytes', usedBytesByClass[arenaClass.fetch]! + usedBytesByClass[arenaClass.lists]!);
  metrics.set('replicationBytes', usedBytesByClass[arenaClass.replication]!);
  metrics.set('controlBytes', usedBytesByClass[arenaClass.control]!);
  metrics.set('chunks', liveChunks);
  metrics.set('slabs', slabs);
  metrics.set('freeSlabs', freeSlabs);
  let outstanding = 0;
  let fullest = 0;
  for (const { sender } of mesh.links) {
    outstanding += sender.credits.outstanding;
    fullest = Math.max(fullest, sender.fill());
  }
  metrics.set('creditsOutstanding', outstanding);
  metrics.set('fullestRing', fullest);
  for (const [name, value] of Object.entries(own)) metrics.set(name as GaugeName, value);
}
