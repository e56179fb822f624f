/** The task that copies ACLs. */

import { createAcls, deleteAcls, describeAcls } from '#client/acls.ts';
import { replaysTopic, schemasTopic } from '#engine/base/feature-topics.ts';
import { isSystemTopic } from '#engine/metadata/image/states.ts';
import { aclPermission } from '#engine/security/acl-codes.ts';
import { inChunks } from '../../common/in-chunks.ts';
import { mirrorsOfTopics } from '../../common/mirrored-topics.ts';
import { noAuthorizerText } from '../admin/problems.ts';
import { AclLocations } from './acl-locations.ts';
import { type AclPlanner, concernsMirror, type MirroredNames } from './acl-plan.ts';
import { fenceAcls } from './fence.ts';
import { Findings } from './findings.ts';
import { CopiedOffsets } from './offset-plan.ts';
import { groupSelection, topicSelection } from './selection.ts';
import { sourcePrincipal } from './source-connection.ts';
import { listSource } from './source-topics.ts';
import { FatalSyncError, type SyncContext } from './sync-context.ts';

/** `locateGroups` runs the groups task, and returns whether it has succeeded. */
export async function syncAcls(
  context: SyncContext,
  planner: AclPlanner,
  findings: Findings,
  locateGroups: () => Promise<boolean>,
): Promise<void> {
  const topics = await mirroredTopics(context);
  const source = await context.fromSource(describeAcls);
  if (source === null) {
    findings.skip(`No ACLs are copied, because ${context.definition.bootstrapServers} has no authorizer.`);
    return;
  }
  const groups = await mirroredGroups(context);
  const local = await describeAcls(context.local);
  if (local === null) {
    const fences = new Set(fenceAcls(source));
    if (source.some((acl) => !fences.has(acl) && concernsMirror(acl, { topics, groups })))
      throw new FatalSyncError(noAuthorizerText);
    return findings.skip(`The source has no ACLs to copy at present, and ${noAuthorizerText}.`);
  }
  const ownPrincipal = sourcePrincipal(context.options.properties);
  const plan = (found: Findings) => {
    const moved = [...context.locations.movedTopics()].sort();
    const names = { topics: moved, copiedTopics: topics.names, groups: context.locations.groups() };
    const locations = new AclLocations([...source, ...local], names);
    const scope = { topics, groups, locations, ownPrincipal };
    return { ...planner.plan(source, local, scope, found), locations };
  };
  // A consumer may have moved, and lost its ACLs at the source, since the groups task last ran.
  const draft = plan(new Findings());
  const revokes = draft.remove.length > 0 || draft.create.some((acl) => acl.permissionType === aclPermission.deny);
  if (revokes && !(context.isStoreRead && (await locateGroups())))
    throw new Error('it is unknown which groups have moved, so no ACL is changed');
  const { create, remove, locations } = plan(findings);
  for (const some of inChunks(create)) await createAcls(context.local, some);
  for (const some of inChunks(remove)) await deleteAcls(context.local, some);
  const removed = new Set(remove);
  const kept = [...local.filter((acl) => !removed.has(acl)), ...create].filter((acl) => planner.isCopied(acl));
  if (context.isStoreRead) context.locations.setTransactionalIds(locations.transactionalIds(kept));
}

/** The prefixes of patterns such as `orders-.*`. An exclusion could match any name, so then there are none. */
function selectedPrefixes(include: readonly string[], exclude: readonly string[]): string[] {
  if (exclude.length > 0) return [];
  return include.flatMap((pattern) => /^((?:[\w-]|\\\.)*)\.\*$/.exec(pattern)?.[1]?.replaceAll('\\', '') ?? []);
}

/** Promoted topics no longer count as mirrored. */
async function mirroredTopics(context: SyncContext): Promise<MirroredNames> {
  const { definition, options } = context;
  const { topics } = await listSource(context, null);
  const [isSelected, own] = [topicSelection(definition), context.ownTopics()];
  // The mirror itself writes to these topics.
  const isShared = (name: string) =>
    name === replaysTopic || (name === schemasTopic && definition.schemaRegistryUrl !== null);
  const isOther = (name: string) => !own.has(name) && !isSystemTopic(name) && !isShared(name);
  const here = await context.local.admin.listTopics();
  const others = here.visible
    .filter(({ isInternal }) => !isInternal)
    .map(({ name }) => name)
    .filter(isOther);
  // This thread's metadata may not yet include topics that the mirror just created.
  const mirrors = await mirrorsOfTopics(context.local, others.filter(isSelected));
  const moved = context.locations.movedTopics().difference(own);
  const outside = new Set(others.filter((name) => mirrors.get(name) !== options.name)).union(moved);
  const names = new Set([...own.keys(), ...topics.keys().filter(isSelected)]).difference(outside);
  // A wildcard could also match a topic that is hidden here.
  const isComplete = (await here.gaps()).length === 0;
  const prefixes = isComplete ? selectedPrefixes(definition.topicsInclude, definition.topicsExclude) : [];
  return { isSelected, names: [...names].sort(), outside: [...outside].sort(), prefixes };
}

async function mirroredGroups(context: SyncContext): Promise<MirroredNames | null> {
  const { groupsInclude, groupsExclude } = context.definition;
  if (groupsInclude.length === 0) return null;
  const isSelected = groupSelection(context.definition);
  const here = await context.local.admin.listGroups();
  // A wildcard could also match a group whose coordinator is offline, so the task waits for it.
  const [gap] = await here.gaps();
  if (gap !== undefined) throw new Error(gap);
  const local = here.visible.map(({ groupId }) => groupId);
  const listed = (await context.fromSource((source) => source.admin.groups())).map(({ groupId }) => groupId);
  const names = new Set([...listed, ...new CopiedOffsets(context.options.store).groups().keys()].filter(isSelected));
  for (const [name, { location }] of context.locations.groups()) if (location === 'here') names.delete(name);
  const outside = local.filter((name) => !names.has(name)).sort();
  return { isSelected, names: [...names].sort(), outside, prefixes: selectedPrefixes(groupsInclude, groupsExclude) };
}
