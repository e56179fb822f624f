/** The ACLs with which a promotion stops the source's producers. They do not stop super users. */
import { aclKey, createAcls, deleteAcls, describeAcls } from '#client/acls.ts';
import { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { fields } from '#engine/base/json-shapes.ts';
import type { ClientProperties, MirrorDefinition } from '#engine/base/mirror.ts';
import { anyOf, type Selection } from '#engine/base/mirror-selection.ts';
import type { MirrorStore, MirrorTable } from '#engine/base/mirror-store.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { PromotionCheck } from '#engine/protocol/mirror-report.ts';
import {
  aclOperation,
  aclPattern,
  aclPermission,
  aclResource,
  everyUser,
  wildcard,
} from '#engine/security/acl-codes.ts';
import type { AclContent } from '#engine/security/acl-filter.ts';
import { inChunks } from '../../common/in-chunks.ts';
import { namesText } from '../../common/text/names-text.ts';
import { listTopics } from './described-topics.ts';
import { topicSelection } from './selection.ts';
import { sourceSettings } from './source-connection.ts';
import { listSource } from './source-topics.ts';
import { FatalSyncError, type SyncContext } from './sync-context.ts';

/** An operator may deny writes to all users too, so a second ACL for this principal marks the fence as ours. */
const markPrincipal = 'User:millrace-mirror-fence';

function fenceOf(topic: string, principal = everyUser): AclContent {
  return {
    resourceType: aclResource.Topic,
    resourceName: topic,
    patternType: aclPattern.literal,
    principal,
    host: wildcard,
    operation: aclOperation.Write,
    permissionType: aclPermission.deny,
  };
}

/** Whether the ACL denies writes to one topic, as a fence does. */
function deniesWrites(acl: AclContent, principal = everyUser): boolean {
  return acl.resourceName !== wildcard && aclKey(acl) === aclKey(fenceOf(acl.resourceName, principal));
}

/** The ACLs of marked fences. The marks come last, so that an interrupted removal can be repeated. */
export function fenceAcls(acls: readonly AclContent[]): AclContent[] {
  const marks = acls.filter((acl) => deniesWrites(acl, markPrincipal));
  const topics = new Set(marks.map(({ resourceName }) => resourceName));
  return [...acls.filter((acl) => topics.has(acl.resourceName) && deniesWrites(acl)), ...marks];
}

/** The topics that the mirror has fenced at its source. */
export function fencesIn(store: MirrorStore): MirrorTable<object> {
  return store.table('fences', fields<object>({}));
}

/** The topics to which no ACL applies. Either everyone may use them, or only super users, whom no fence stops. */
function withoutAcls(acls: readonly AclContent[], topics: readonly string[]): string[] {
  const ofTopics = acls.filter(({ resourceType }) => resourceType === aclResource.Topic);
  const namesOf = (pattern: number) =>
    new Set(ofTopics.filter(({ patternType }) => patternType === pattern).map(({ resourceName }) => resourceName));
  const [literals, prefixes] = [namesOf(aclPattern.literal), namesOf(aclPattern.prefixed)];
  if (literals.has(wildcard)) return [];
  return topics.filter(
    (topic) => !literals.has(topic) && ![...topic].some((_, at) => prefixes.has(topic.slice(0, at + 1))),
  );
}

/** Returns whether an ACL was missing. Throws FatalSyncError if the source cannot be fenced. */
export async function fenceSource(context: SyncContext, names: readonly string[]): Promise<boolean> {
  // A waived topic may have been deleted at the source.
  const listed = (await listSource(context, names)).topics;
  const topics = names.filter((name) => listed.get(name)?.errorCode !== errorCode.UNKNOWN_TOPIC_OR_PARTITION);
  try {
    const acls = await context.fromSource(describeAcls);
    if (acls === null) throw new FatalSyncError('the source has no authorizer, so its producers cannot be fenced');
    // Nothing needs to read a topic at the source after its cutover.
    const moved = context.locations.movedTopics();
    const open = withoutAcls(
      acls,
      topics.filter((topic) => !moved.has(topic)),
    );
    if (open.length > 0) {
      throw new FatalSyncError(
        `the source has no ACLs for ${namesText(open)}. With allow.everyone.if.no.acl.found, a fence would also lock out ` +
          'consumers and this mirror. Add ACLs that allow them, or stop the producers and promote without --fence',
      );
    }
    const fenced = new Set(acls.filter((acl) => deniesWrites(acl)).map(({ resourceName }) => resourceName));
    const missing = topics.filter((topic) => !fenced.has(topic));
    for (const some of inChunks(missing)) await addFences(context, some);
    return missing.length > 0;
  } catch (error) {
    if (!(error instanceof KafkaError) || error.isRetriable) throw error;
    throw new FatalSyncError(`the source refuses the ACLs that fence its producers: ${error.message}`);
  }
}

/** A fence is recorded first, because a request without a response may have set it. */
async function addFences(context: SyncContext, topics: readonly string[]): Promise<void> {
  const fences = fencesIn(context.options.store);
  for (const topic of topics) fences.set(topic, {});
  const added = topics.flatMap((topic) => [fenceOf(topic, markPrincipal), fenceOf(topic)]);
  try {
    for (const some of inChunks(added)) await context.fromSource((source) => createAcls(source, some));
  } catch (error) {
    if (error instanceof KafkaError && error.code === errorCode.CLUSTER_AUTHORIZATION_FAILED)
      for (const topic of topics) fences.delete(topic);
    throw error;
  }
}

/** Also works for a mirror that has stopped. It never rejects. */
export async function unfenceSource(
  definition: MirrorDefinition,
  properties: ClientProperties,
  store: MirrorStore,
  patterns: readonly string[] = ['.*'],
): Promise<PromotionCheck> {
  try {
    await using source = Client.unconnected({
      ...sourceSettings(definition.bootstrapServers, properties),
      callTimeoutMs: 10_000,
    });
    const { clusterId } = await listTopics(source, []);
    if (clusterId !== definition.sourceClusterId)
      throw new Error(`the source's address belongs to cluster ${clusterId}`);
    await store.refresh();
    const [fences, isSelected, isWanted] = [fencesIn(store), topicSelection(definition), anyOf(patterns)];
    const acls = ((await describeAcls(source)) ?? []).filter(
      ({ resourceName: topic }) => isWanted(topic) && (isSelected(topic) || fences.get(topic) !== undefined),
    );
    const removed = fenceAcls(acls);
    for (const some of inChunks(removed)) await deleteAcls(source, some);
    for (const topic of fences.keys()) if (isWanted(topic)) fences.delete(topic);
    const unfenced = [...new Set(removed.map(({ resourceName }) => resourceName))].sort();
    return { blockers: [], isFatal: false, groupCount: 0, unfenced };
  } catch (error) {
    return { blockers: [(error as Error).message], isFatal: true, groupCount: 0 };
  }
}

/** For a mirror that was deleted. Returns the topics that were fenced. Throws KafkaError or NoResponse. */
export async function removeMarkedFences(source: Client, isWanted: Selection): Promise<string[]> {
  const removed = fenceAcls(((await describeAcls(source)) ?? []).filter(({ resourceName }) => isWanted(resourceName)));
  for (const some of inChunks(removed)) await deleteAcls(source, some);
  return [...new Set(removed.map(({ resourceName }) => resourceName))].sort();
}

/**
 * A failback adopts topics fenced by an earlier promotion. They are now read-only, and must be writable after the next
 * promotion. An unmarked DENY may be a fence that was set by hand, so it is kept only if the source has it too.
 */
export async function removeLocalFence(context: SyncContext, topics: ReadonlyMap<string, unknown>): Promise<void> {
  const { name: mirror, logger } = context.options;
  const acls = ((await describeAcls(context.local)) ?? []).filter(({ resourceName }) => topics.has(resourceName));
  const marked = new Set(fenceAcls(acls));
  const unmarked = acls.filter((acl) => deniesWrites(acl) && !marked.has(acl));
  const ofSource = unmarked.length > 0 && context.definition.copiesAcls ? await context.fromSource(describeAcls) : [];
  const sourceKeys = new Set(ofSource?.map(aclKey));
  const removed = [...unmarked.filter((acl) => !sourceKeys.has(aclKey(acl))), ...marked];
  for (const some of inChunks(removed)) {
    await deleteAcls(context.local, some);
    logger.info(
      { mirror, topics: [...new Set(some.map(({ resourceName }) => resourceName))] },
      'removed the fence of adopted topics',
    );
  }
}
