import { LogError } from '../../log/common/log-error.ts';
import { resignDamaged } from '../../replica/partition/resignation.ts';
import type { CopySources, ReplicaCopies } from './replica-copies.ts';

/**
 * Takes the replica offline, to be replicated again, if at least `minOthers` stay in the ISR and its next leader is
 * verified to have all committed records. A leader needs only one such successor: if a corrupt one is elected, that
 * one repairs itself or resigns in turn.
 */
export async function resign(
  { partition, replicaSet }: CopySources,
  copies: ReplicaCopies,
  minOthers: number,
): Promise<boolean> {
  const { moves, replication } = partition.host;
  const { leader, isr } = replicaSet();
  const others = isr.filter((id) => id !== replication.nodeId);
  if (leader < 0 || others.length < minOthers || !moves.areDirectoriesAssigned()) return false;
  if (!(await copies.isAnyWhole(leader === replication.nodeId ? others : [leader]))) return false;
  const now = replicaSet();
  const isSame = now.leader === leader && now.isr.join() === isr.join() && partition.leadership?.isChanging !== true;
  if (!isSame || !partition.isOnline) throw new LogError('gone', 'the ISR has changed');
  resignDamaged(partition);
  return true;
}
