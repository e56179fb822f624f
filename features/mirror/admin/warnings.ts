import type { Client } from '#client/client.ts';
import type { Diagnostic } from '../../common/diagnostic.ts';
import { printable } from '../../common/text/printable.ts';
import { lacksMirroring } from './brokers.ts';
import { mirrorProblems } from './problems.ts';
import { type MirrorStatus, readMirrorStatuses } from './status.ts';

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
