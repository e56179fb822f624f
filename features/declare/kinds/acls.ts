/** Access control lists. */

import { createAcls, deleteAcls, describeAcls } from '#client/acls.ts';
import { type AclContent, contentOf } from '#engine/metadata/acls.ts';
import { aclOperation, aclPattern, aclPermission, aclResource, wildcard } from '#engine/security/acl-codes.ts';
import { CommandError } from '../../common/command-error.ts';
import type { DesiredState } from '../desired-state.ts';
import { resourceKeys } from '../formats/own.ts';
import { aclRisk } from '../risks.ts';
import { byName, type Difference, type PlanContext, type Sources, type Step, stepsOf } from '../steps.ts';
import { mirroredAcls } from './mirrored-names.ts';
import { protectedFlag, protectionByAcls } from './protected-users.ts';

export async function planAcls(planning: PlanContext): Promise<Step[]> {
  const { client, declared } = planning;
  for (const rule of declared.rules.values()) noteLikelyMistakes(rule, planning);
  const present = await describeAcls(client);
  if (present === null && declared.rules.size > 0) {
    throw new CommandError(
      'ACLs are declared, but the cluster has no authorizer: its nodes need authorizer.class.name',
    );
  }
  const contents = new Set(present?.map(contentOf));
  const missing = [...declared.rules].filter(([content]) => !contents.has(content)).map(([, rule]) => rule);
  const protection = protectionByAcls(planning, present ?? []);
  const undeclared = (present ?? []).filter((rule) => {
    if (!isUndeclared(declared, rule)) return false;
    const reason = protection(rule.principal);
    if (reason !== undefined)
      planning.noteKept(`the ACLs of ${rule.principal} stay, because ${reason}; ${protectedFlag} removes them`);
    return reason === undefined;
  });
  const mirrored = await mirroredAcls(planning, undeclared);
  if (mirrored.size > 0) planning.noteKept(`the ACLs of what a running mirror copies stay (${mirrored.size})`);
  const others = undeclared.filter((rule) => !mirrored.has(rule));
  return [
    ...stepsOf(missing, {
      changeOf: (rule) => changeOf('add', rule),
      send: (some) => createAcls(client, some),
      warningsOf: (rule) => {
        const risk = aclRisk(rule);
        return risk === undefined ? [] : [`${aclText(rule)}: ${risk}`];
      },
    }),
    ...stepsOf(others, {
      changeOf: (rule) => changeOf('remove', rule),
      send: (some) => deleteAcls(client, some),
      warningsOf: (rule) => (rule.permissionType === aclPermission.deny ? [`a denial ends: ${aclText(rule)}`] : []),
    }),
  ];
}

function isUndeclared({ rules, complete, keptPrincipals }: DesiredState, rule: AclContent): boolean {
  if (rules.has(contentOf(rule)) || keptPrincipals.has(rule.principal)) return false;
  // Strimzi manages only the ACLs of named users.
  return complete.has('acls') || /^User:(?!\*$|ANONYMOUS$)/.test(rule.principal);
}

/** Notes ACLs that brokers accept but that match nothing. */
function noteLikelyMistakes(
  { principal, resourceType, resourceName, patternType }: AclContent,
  { note }: PlanContext,
): void {
  if (/^user:/i.test(principal) && !principal.startsWith('User:')) {
    note(`${principal} matches no user: the type is case-sensitive, as in User:${principal.slice('User:'.length)}`);
  }
  const isWildcard = resourceName === wildcard && patternType === aclPattern.literal;
  if (resourceType === aclResource.Topic && resourceName.includes(wildcard) && !isWildcard) {
    note(
      `an ACL for the topic ${resourceName} matches nothing: for a prefix, leave out the * and use the pattern prefixed`,
    );
  }
}

export function operationName({ operation }: AclContent): string {
  return Object.entries(aclOperation).find(([, code]) => code === operation)?.[0] ?? String(operation);
}

export function resourceKey({ resourceType }: AclContent): string {
  return (
    Object.entries(resourceKeys).find(([, type]) => aclResource[type] === resourceType)?.[0] ?? String(resourceType)
  );
}

function changeOf(action: Difference['action'], rule: AclContent): Difference {
  return { action, kind: 'acl', name: aclText(rule), details: [] };
}

export function aclText(rule: AclContent): string {
  const verb = rule.permissionType === aclPermission.allow ? 'may' : 'must not';
  const prefix = rule.patternType === aclPattern.prefixed ? ' prefix' : '';
  const host = rule.host === wildcard ? '' : ` from ${rule.host}`;
  return `${rule.principal} ${verb} ${operationName(rule)} ${resourceKey(rule)}${prefix} ${rule.resourceName}${host}`;
}

export async function exportAcls({ client }: Sources): Promise<object | undefined> {
  const rules = await describeAcls(client);
  if (rules === null) return undefined;
  const alike = Map.groupBy(rules, (rule) => `${rule.principal}\0${contentOf({ ...rule, operation: 0 })}`);
  return Array.from(byName(alike).values(), (some) => {
    const rule = some[0]!;
    return {
      principal: rule.principal,
      [resourceKey(rule)]: rule.resourceType === aclResource.Cluster ? true : rule.resourceName,
      pattern: rule.patternType === aclPattern.prefixed ? 'prefixed' : undefined,
      operations: some.map(operationName).sort(),
      host: rule.host === wildcard ? undefined : rule.host,
      permission: rule.permissionType === aclPermission.deny ? 'deny' : undefined,
    };
  });
}
