/** The ACLs that the flags of `millrace app add` stand for. */
import { topicNameProblem } from '#engine/metadata/topic-names.ts';
import type { AclResource } from '#engine/security/acl-codes.ts';
import { CommandError } from '#features/common/command-error.ts';
import { DesiredState, type Resources } from '#features/declare/desired-state.ts';
import { users } from '../init/names.ts';

export interface GrantFlags {
  readonly produce?: readonly string[];
  readonly consume?: readonly string[];
  readonly group?: readonly string[];
  readonly transactionalId?: readonly string[];
}

/** Throws CommandError. */
export function grantsOf(name: string, flags: GrantFlags): DesiredState {
  const { produce = [], consume = [], group = consume.length > 0 ? [name] : [], transactionalId = [] } = flags;
  // The name goes into JAAS entries, librdkafka's files and a path, which have no quoting in common.
  if (!/^[A-Za-z0-9][\w.@-]{0,199}$/.test(name)) {
    const rule = 'up to 200 letters, digits and characters of "._@-", and begin with a letter or digit';
    throw new CommandError(`${JSON.stringify(name)} cannot name an application: use ${rule}.`);
  }
  if (name === 'ANONYMOUS' || name === users.node) {
    throw new CommandError(`${name} cannot name an application: the name is reserved.`);
  }
  const declared = new DesiredState();
  const principal = `User:${name}`;
  for (const topic of produce) declared.allow(principal, ['Write', 'Describe'], resourcesOf('Topic', topic));
  for (const topic of consume) declared.allow(principal, ['Read', 'Describe'], resourcesOf('Topic', topic));
  for (const id of group) declared.allow(principal, ['Read'], resourcesOf('Group', id));
  for (const id of transactionalId) declared.allow(principal, ['Write'], resourcesOf('TransactionalId', id));
  return declared;
}

function resourcesOf(type: AclResource, text: string): Resources {
  if (text === '*') return [type, text];
  const name = text.replace(/\*$/, '');
  const problem = type === 'Topic' || name === '' ? topicNameProblem(name) : null;
  if (problem !== null) throw new CommandError(`Invalid ${type} ${JSON.stringify(text)}: ${problem}.`);
  return [type, name, name === text ? 'literal' : 'prefixed'];
}
