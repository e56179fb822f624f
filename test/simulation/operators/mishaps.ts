/** Mishaps that leave every committed record on some replica, so the cluster must lose nothing and need no consent. */
import { pick, type SeededRandom } from '../../support/samples/seeded-random.ts';
import type { SimulatedNode } from '../cluster/node.ts';
import { type ActionName, actions, type Files, type Means } from './actions.ts';

export const mishaps = [
  'a volume is mounted again',
  'a directory is copied in two passes',
  'files are deleted under a running node',
] as const;
export type Mishap = (typeof mishaps)[number];

const deletions: readonly ActionName[] = [
  'the checkpoints are removed',
  'the indexes are removed',
  'the producer snapshots are removed',
  'partition.metadata is removed',
  'the leader epochs are removed',
  'the oldest segments are removed',
  'the newest segment is removed',
];

/** The volume drops, and comes back without its unflushed writes. The machine stays up, and the process ends. */
export function remount(node: SimulatedNode): void {
  node.kill();
  node.disk.losePower();
  // The running marker names the mount.
  node.markedEpoch = -1;
}

/** As by `rsync` without `--delete`: the files that the node has removed since the first pass are back. */
export function copyInTwoPasses(node: SimulatedNode, firstPass: Files): void {
  node.disk.replaceAll({ ...firstPass, ...node.disk.contents() });
  node.markedEpoch = -1;
}

/** Removes the files that an action would take or change. Returns their paths. */
export function deleteWhileRunning(node: SimulatedNode, partition: string, random: SeededRandom): string[] {
  const before = node.disk.contents();
  const after = { ...before };
  actions[pick(random, deletions)].change(after, { random, partition } as Means);
  const paths = Object.keys(before).filter((path) => after[path] !== before[path]);
  const life = node.life!;
  const { hasFeltDiskFault } = life;
  for (const path of paths) node.disk.damage({ kind: 'remove', path });
  // None of these files is a reason for the node to end.
  life.hasFeltDiskFault = hasFeltDiskFault;
  return paths;
}
