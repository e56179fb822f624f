/** Tells the administrator where an application gets more or less than the flags suggest. */
import { schemasTopic } from '#engine/base/feature-topics.ts';
import { type AclContent, contentOf } from '#engine/metadata/acls.ts';
import { aclOperation, aclPattern, aclPermission, aclResource, wildcard } from '#engine/security/acl-codes.ts';
import { abbreviateList, namesText } from '#features/common/text/names-text.ts';
import { aclText } from '#features/declare/kinds/acls.ts';
import type { PlanContext } from '#features/declare/steps.ts';
import { type GrantFlags, impliedPrefixes } from './grants.ts';

export function noteTopics(
  flags: GrantFlags,
  topics: ReadonlySet<string>,
  areAllVisible: boolean,
  { note }: PlanContext,
): void {
  const { produce = [], consume = [], enqueue = [], streams = [] } = flags;
  const absence = areAllVisible ? 'there is no topic' : 'you can see no topic';
  for (const name of [...produce, ...consume, ...enqueue]) {
    if (name.endsWith(wildcard) || name === schemasTopic || topics.has(name)) continue;
    note(`${absence} ${name}, and the application may not create it`);
  }
  if (produce.includes(schemasTopic)) {
    note(
      `Write on ${schemasTopic} can change every schema, and is not needed with millrace.schema.subject.acls.enable=true`,
    );
  }
  for (const id of streams) {
    const others = [...topics].filter((name) => name.startsWith(`${id}-`) && !/-(changelog|repartition)$/.test(name));
    if (others.length > 0) note(`--streams ${id} also allows reading, writing and deleting ${namesText(others)}`);
  }
}

/** An application `shop` with `--streams shop` can use the internal topics of `shop-eu`, whichever was added first. */
export function noteOverlaps(
  name: string,
  flags: GrantFlags,
  present: readonly AclContent[],
  { note }: PlanContext,
): void {
  const others = present.filter(
    (acl) =>
      acl.principal !== `User:${name}` &&
      acl.permissionType === aclPermission.allow &&
      acl.operation === aclOperation.Write,
  );
  for (const [type, prefix] of impliedPrefixes(flags)) {
    const overlapping = others.filter(
      ({ resourceType, resourceName: other, patternType }) =>
        resourceType === aclResource[type] &&
        (other.startsWith(prefix) || (patternType === aclPattern.prefixed && prefix.startsWith(other))),
    );
    if (overlapping.length > 0) note(`the prefix ${prefix} is shared: ${namesText(overlapping.map(aclText))}`);
  }
}

/** ACLs outlive their user unless `app remove` deletes it, and a mirror copies them without the user. */
export function noteInherited(name: string, own: readonly AclContent[], { declared, note }: PlanContext): void {
  const inherited = own.filter((acl) => !declared.rules.has(contentOf(acl))).map(aclText);
  if (inherited.length === 0) return;
  note(
    `the new user inherits these ACLs: ${abbreviateList(inherited)}. If they belong to an earlier application, run \`millrace app remove ${name}\`, and add it again`,
  );
}
