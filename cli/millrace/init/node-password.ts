/**
 * `millrace password nodes`. A PLAIN user has one password, so the nodes move to a new user in three steps, and the
 * nodes of one step accept those of the next. Everything here throws CommandError.
 */
import { randomBytes } from 'node:crypto';
import { CommandError } from '#features/common/command-error.ts';
import { randomPassword } from '../secret-files.ts';
import { editedFile, existingNodePath, writeFiles } from './folder-edits.ts';
import { nodeLoginKeys, type PasswordStep, superUsersIn, users } from './names.ts';
import { type ClusterPlan, planFile } from './plan.ts';

/** Edits the nodes' files, and returns their paths. The first two steps can be repeated. */
export function writePasswordStep(directory: string, before: ClusterPlan, step: PasswordStep): string[] {
  const plan = planAfter(before, step);
  const other = (plan.otherLogin ?? before.otherLogin)!;
  const editJaas = {
    add: (jaas: string) => withoutUser(jaas, other.user).replace(/;\s*$/, ` user_${other.user}="${other.password}";`),
    use: (jaas: string) => jaas.replace(ownLogin, `username="${plan.nodeUser}" password="${plan.nodePassword}"`),
    retire: (jaas: string) => withoutUser(jaas, other.user),
  }[step];
  const files = plan.nodes.map((node) => {
    const path = existingNodePath(directory, node, 'properties');
    return editedFile(path, (present) => {
      const unknown = nodeLoginKeys.find((key) => !ownLogin.test(present.get(key) ?? ''));
      if (unknown !== undefined) {
        throw new CommandError(`${unknown} in ${path} has no username and password as \`millrace init\` wrote them.`);
      }
      const principals = new Set([`User:${plan.nodeUser}`, ...superUsersIn(present.get('super.users'))]);
      if (step === 'retire') principals.delete(`User:${other.user}`);
      else principals.add(`User:${other.user}`);
      const logins = nodeLoginKeys.map((key) => [key, editJaas(present.get(key)!)]);
      return { ...Object.fromEntries(logins), 'super.users': [...principals].join(';') };
    });
  });
  // The plan must know every user that a file names, also after an interruption.
  const record = planFile(directory, plan);
  writeFiles(step === 'retire' ? [...files, record] : [record, ...files]);
  return files.map(([path]) => path);
}

const ownLogin = /\busername="[^"]*"\s+password="[^"]*"/;

function withoutUser(jaas: string, user: string): string {
  return jaas.replace(/\s+user_([^\s=]+)="[^"]*"/g, (option, name) => (name === user ? '' : option));
}

function planAfter(plan: ClusterPlan, step: PasswordStep): ClusterPlan {
  const { otherLogin: other, nodeUser, nodePassword } = plan;
  if (other?.step === step) return plan;
  const next = other === null ? 'add' : ({ add: 'use', use: 'retire' } as const)[other.step];
  if (step !== next) throw new CommandError(`The next step is \`millrace password nodes ${next}\`.`);
  if (other === null) {
    // The user becomes a super user, so no application may have its name.
    const user = `${users.node}-${randomBytes(6).toString('hex')}`;
    return { ...plan, otherLogin: { step: 'add', user, password: randomPassword() } };
  }
  if (step === 'retire') return { ...plan, otherLogin: null };
  const otherLogin = { step: 'use', user: nodeUser, password: nodePassword } as const;
  return { ...plan, nodeUser: other.user, nodePassword: other.password, otherLogin };
}

/** Whether a broker has the plan's latest step. Brokers hide their JAAS entries, so their own user is the first super user. */
export function hasPasswordStep({ nodeUser, otherLogin }: ClusterPlan, superUsers: string | undefined): boolean {
  const principals = superUsersIn(superUsers);
  return (
    otherLogin === null || (principals[0] === `User:${nodeUser}` && principals.includes(`User:${otherLogin.user}`))
  );
}
