/** Users without which the cluster or `apply` itself would be locked out. */
import { describeAcls } from '#client/acls.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import type { AclContent } from '#engine/metadata/acls.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { aclOperation, aclPermission, aclResource } from '#engine/security/acl-codes.ts';
import type { PlanContext } from '../steps.ts';

export const protectedFlag = '--prune-protected';

/** Why a principal is protected, or undefined if it is not. */
export type UserProtection = (principal: string) => string | undefined;

/** The principals that these ACLs allow to act as a broker, and the one that `apply` runs as. */
export function protectionByAcls(
  { ownUser, prunesProtected }: PlanContext,
  rules: readonly AclContent[],
): UserProtection {
  const actsAsBroker = ({ resourceType: type, operation, permissionType }: AclContent): boolean =>
    type === aclResource.Cluster &&
    permissionType === aclPermission.allow &&
    (operation === aclOperation.ClusterAction || operation === aclOperation.All);
  const brokers = new Set(rules.filter(actsAsBroker).map(({ principal }) => principal));
  return (principal) => {
    if (prunesProtected) return undefined;
    if (ownUser !== undefined && principal === `User:${ownUser}`) return 'this command is authenticated as that user';
    return brokers.has(principal) ? 'it has ClusterAction, which brokers need' : undefined;
  };
}

/**
 * @param users all users with SCRAM credentials.
 * @param protectsIfUnsure whether a user is also protected if it only may be a super user or that of the brokers.
 */
export async function protectionOfUsers(
  planning: PlanContext,
  users: readonly string[],
  protectsIfUnsure = true,
): Promise<UserProtection> {
  if (planning.prunesProtected) return () => undefined;
  const rules = (await describeAcls(planning.client)) ?? [];
  const byRules = protectionByAcls(planning, rules);
  const asBroker = protectionByAcls({ ...planning, ownUser: undefined }, rules);
  const brokers = await readBrokers(planning);
  if (brokers === null && !protectsIfUnsure) return byRules;
  if (brokers === null) return (principal) => byRules(principal) ?? 'super.users cannot be read, and may name it';
  const { superUsers, usesScram } = brokers;
  const mayBeBroker = (user: string): boolean =>
    superUsers.has(`User:${user}`) || asBroker(`User:${user}`) !== undefined;
  // The inter-broker login is hidden, so without an authorizer it could be any user.
  const otherwise =
    protectsIfUnsure && usesScram && !users.some(mayBeBroker) ? 'the brokers may authenticate as that user' : undefined;
  return (principal) => byRules(principal) ?? (superUsers.has(principal) ? 'it is in super.users' : otherwise);
}

/** Null if `super.users` is not known: Apache Kafka hides it, and the user may lack DescribeConfigs. */
async function readBrokers({ client }: PlanContext): Promise<{ superUsers: Set<string>; usesScram: boolean } | null> {
  const read = (id: number) => describeConfigs(client, [{ type: resourceType.broker, name: String(id) }]);
  try {
    const configs = (await Promise.all((await client.admin.nodes()).map(read))).flat(2);
    const lists = configs.filter(({ name }) => name === 'super.users').map(({ value }) => value);
    if (lists.includes(null)) return null;
    return {
      superUsers: new Set(lists.flatMap((list) => list!.split(';').map((each) => each.trim()))),
      usesScram: configs.some(
        ({ name, value }) => /^sasl\.mechanism\..*\.protocol$/.test(name) && value?.startsWith('SCRAM'),
      ),
    };
  } catch (error) {
    if (error instanceof KafkaError && error.code === errorCode.CLUSTER_AUTHORIZATION_FAILED) return null;
    throw error;
  }
}
