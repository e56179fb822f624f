/** Compares the leader epochs and replicas of a mirror's topics with the source's. */
import { alterConfigs } from '#client/alter-configs.ts';
import { resourceType } from '#client/describe-configs.ts';
import { registeredBrokers } from '#client/registered-brokers.ts';
import { mirrorEpochLead, sourceEpochKey } from '#engine/base/mirror.ts';
import { defaultReplicaCount } from '#engine/base/replication-factor.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { namesText } from '../../common/text/names-text.ts';
import { type ListedTopic, listTopics } from './described-topics.ts';
import type { Findings } from './findings.ts';
import type { SyncContext } from './sync-context.ts';

/**
 * How much of the epoch lead the source's elections may consume. A source that adopts its topic consumes all of it at
 * once.
 */
export const epochTolerance = mirrorEpochLead / 8;

export async function checkPartitions(
  context: SyncContext,
  listed: readonly ListedTopic[],
  findings: Findings,
): Promise<void> {
  const own = context.ownTopics();
  const usualFactor = context.definition.replicationFactor === null ? await defaultFactor(context) : 1;
  const suspects = listed.filter(
    ({ name, maxLeaderEpoch, replicationFactor }) =>
      own.has(name) && (maxLeaderEpoch > epochTolerance || replicationFactor < usualFactor),
  );
  if (suspects.length === 0) return;
  const { topics } = await listTopics(
    context.local,
    suspects.map(({ name }) => name),
  );
  const fragile: string[] = [];
  for (const { name, maxLeaderEpoch } of suspects) {
    const local = topics.get(name);
    if (local?.errorCode !== errorCode.NONE) continue;
    if (local.replicationFactor < usualFactor) fragile.push(name);
    if (local.maxLeaderEpoch - maxLeaderEpoch >= mirrorEpochLead - epochTolerance) continue;
    const set = new Map([[sourceEpochKey, String(maxLeaderEpoch)]]);
    await findings
      .about({ topic: name })
      .attempt(`The leader epochs of topic ${name} cannot be raised`, () =>
        alterConfigs(context.local, { type: resourceType.topic, name }, { set }),
      );
  }
  if (fragile.length === 0) return;
  findings.skip(
    `These topics have the source's replication factor, which is below this cluster's default of ${usualFactor}: ${namesText(fragile)}.`,
  );
}

/** The number of replicas that a new topic of this cluster gets. */
async function defaultFactor({ options, local }: SyncContext): Promise<number> {
  return options.defaultReplicationFactor ?? defaultReplicaCount((await registeredBrokers(local)).brokers.length);
}
