/** Consumers drain a backlog while the producers keep writing. */

import { CommandError } from '#features/common/command-error.ts';
import { sizeText } from '#features/common/text/size-text.ts';
import { replicasOn } from '../cluster/target.ts';
import type { Workload } from '../load/workload.ts';
import type { Runner } from './runner.ts';

export const defaultBacklog = { bytes: 1e9, rate: 10_000 };
/** The producers stop when the topics have grown to this multiple of the backlog. */
const maxGrowth = 4;

export async function measureBacklog(
  runner: Runner,
  name: string,
  workload: Workload,
  backlogBytes: number,
): Promise<void> {
  const { targets } = runner.session;
  const replicas = replicasOn(targets, workload.replicas);
  const allowedBytes = Math.min(...targets.map(({ disk }) => disk.maxBytes)) / replicas;
  if (allowedBytes < backlogBytes) {
    throw new CommandError(
      `the backlog takes ${sizeText(backlogBytes * replicas)}, which is more than --max-disk allows`,
    );
  }
  await runner.add({
    name,
    kind: 'backlog',
    workload,
    backlogBytes,
    maxBytes: Math.min(allowedBytes, maxGrowth * backlogBytes),
  });
}
