import type { Cause } from '../rebalances.ts';
import type { GroupContext } from '../types.ts';
import { metadataHash } from './metadata-hash.ts';
import type { ServedGroup } from './served-group.ts';

/** Bumps the group epoch if there is a `cause` or the group's topics have changed. */
export function updateEpoch(context: GroupContext, served: ServedGroup, cause: Cause | null): void {
  const { topics } = context;
  const { group } = served;
  if (cause === null && served.topicsVersion === topics.version) return;
  served.topicsVersion = topics.version;
  const hash = metadataHash(group.topics.keys(), (name) => topics.find(name));
  const isChanged = hash !== group.metadataHash;
  if (cause !== null || isChanged) {
    writeEpoch(context, served, hash, cause ?? { reason: 'its topics have changed' });
  }
  if (group.hasLegacyTopicRecord) served.write({ kind: 'oldTopics', groupId: group.id, of: '', value: null });
}

export function writeEpoch(context: GroupContext, served: ServedGroup, hash: bigint, cause: Cause): void {
  const { group } = served;
  const epoch = group.epoch + 1;
  served.write({ kind: 'groupEpoch', groupId: group.id, of: '', value: { epoch, metadataHash: hash } });
  const { reason } = cause;
  context.logger.info({ group: group.id, epoch, reason }, 'rebalancing a group');
  context.count('consumerRebalances', 1);
  context.rebalances.begin({
    ...cause,
    atMs: context.now.wallMs,
    groupId: group.id,
    protocol: 'consumer',
    epochOrGeneration: epoch,
  });
}
