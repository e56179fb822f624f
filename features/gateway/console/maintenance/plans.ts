/** Previews operations for the confirmation dialog. */
import type { Client } from '#client/client.ts';
import { listReassignments } from '#client/reassignments.ts';
import { moveSentence, planJson, shrinkWarnings } from '../../../balance/explain.ts';
import { LiveCluster } from '../../../balance/live-cluster.ts';
import { requireNoHiddenTopics } from '../../../balance/nodes/drain.ts';
import { planFor, planSummary } from '../../../balance/once.ts';
import { type RequestedReplicas, requestedMoves } from '../../../balance/requested.ts';
import { type MoveFlags, runSettings } from '../../../balance/session.ts';
import { HttpError } from '../../../common/http-error.ts';

/** The maximum number of reassignments listed in a response. */
const maxListed = 1000;

async function idleCluster(client: Client, signal: AbortSignal): Promise<LiveCluster> {
  if ((await listReassignments(client)).size > 0)
    throw new HttpError(409, 'Partitions are being reassigned. Try again when the reassignments have finished.');
  return new LiveCluster(client, signal, () => Promise.reject(new Error('a plan takes no lease')));
}

/** With `flags.without`, only those brokers' replicas move, as in a drain. Throws HttpError and CommandError. */
export async function balancePlan(client: Client, flags: MoveFlags, signal: AbortSignal): Promise<object> {
  const cluster = await idleCluster(client, signal);
  const settings = runSettings(flags, signal, () => undefined);
  const weighed = await cluster.weigh(settings.sampleMs);
  const plan = planFor(weighed, { ...settings, evensOut: settings.leaving.length === 0 });
  for (const { id } of weighed.brokers)
    if (settings.leaving.includes(id)) await requireNoHiddenTopics({ client, cluster }, id);
  return {
    ...planJson({ ...plan, moves: plan.moves.slice(0, maxListed) }),
    count: plan.moves.length,
    summary: planSummary(plan, flags.throttle),
    isSampled: flags.sample > 0,
    isStuck: plan.stuck.length > 0,
  };
}

/** Throws HttpError and CommandError. */
export async function requestedPlan(
  client: Client,
  requests: readonly RequestedReplicas[],
  bytesPerSecond: number,
  signal: AbortSignal,
): Promise<object> {
  const moves = requestedMoves(await (await idleCluster(client, signal)).weigh(0), requests);
  return {
    moves: moves.slice(0, maxListed).map(moveSentence),
    summary: planSummary({ moves }, bytesPerSecond),
    warnings: shrinkWarnings(moves),
  };
}
