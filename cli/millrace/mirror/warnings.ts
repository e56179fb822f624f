import type { Client } from '#client/client.ts';
import type { Diagnostic } from '#features/common/diagnostic.ts';
import { printable } from '#features/common/text/printable.ts';
import { lacksMirroring } from '../../../operations/mirror/brokers.ts';
import { mirrorProblems } from '../../../operations/mirror/problems.ts';
import { type MirrorStatus, readMirrorStatuses } from '../../../operations/mirror/status.ts';

/** For `millrace status` and `millrace doctor`, which also run against brokers without mirroring. */
export async function mirrorWarnings(client: Client): Promise<Diagnostic[]> {
  let statuses: MirrorStatus[] = [];
  try {
    statuses = await readMirrorStatuses(client);
  } catch (error) {
    if (!lacksMirroring(error)) throw error;
  }
  return statuses.flatMap(mirrorProblems).map(({ what, advice }) => ({ what: printable(what), advice }));
}
