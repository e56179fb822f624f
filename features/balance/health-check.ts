/** Uses client-visible state to detect whether the cluster has degraded since the run started. */
import { countText } from '../common/text/count-text.ts';
import { namesText } from '../common/text/names-text.ts';
import type { ClusterProgress } from './reassignable-cluster.ts';

/** Returns null if the cluster has not degraded. */
export function healthProblemIn(
  now: ClusterProgress,
  start: ClusterProgress,
  slowestResponseMs: number,
): string | null {
  const gone = [...start.up].find((id) => !now.up.has(id));
  if (gone !== undefined) return `broker ${gone} is down`;
  const offline: string[] = [];
  const weaker: string[] = [];
  for (const [name, { leader, inSync, replicas }] of now.partitions) {
    const before = start.partitions.get(name);
    if (before === undefined) continue;
    // A reassignment that was ongoing at the start had extra replicas then.
    const wanted = Math.min(before.inSync.length, replicas.length - (now.moving.get(name)?.adding.length ?? 0));
    if (leader < 0 && before.leader >= 0) offline.push(name);
    else if (inSync.length < wanted) weaker.push(name);
  }
  const some = (names: readonly string[]): string => `${countText(names.length, 'partition')} (${namesText(names)})`;
  if (offline.length > 0) return `${some(offline)} lost the leader`;
  if (weaker.length > 0) return `replicas of ${some(weaker)} fell out of sync`;
  const { broker, ms } = now.slowest;
  return ms > slowestResponseMs ? `broker ${broker} takes ${Math.round(ms)} ms to respond` : null;
}
