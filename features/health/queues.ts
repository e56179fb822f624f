/** Finds share groups that cannot get past their failed records. */

import pMap from 'p-map';
import { partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import { KafkaError } from '#client/errors.ts';
import { type PartitionQueue, shareQueues } from '#client/share-queues.ts';
import type { Diagnostic } from '../common/diagnostic.ts';
import { requestsAtOnce } from '../common/requests-at-once.ts';
import { countText } from '../common/text/count-text.ts';
import { namesText } from '../common/text/names-text.ts';
import { printable } from '../common/text/printable.ts';
import { notChecked } from './run-checks.ts';

/** Only leaders that serve a worker know why a dead letter waits. */
export async function stalledQueues(client: Client): Promise<Diagnostic[]> {
  const { visible, gaps } = await client.admin.listGroups();
  const active = visible.filter(
    ({ groupType, groupState }) => groupType.toLowerCase() === 'share' && groupState !== 'Empty',
  );
  const found: Diagnostic[] = [];
  const reasons = (await gaps()).length === 0 ? [] : ['Some groups are hidden, or may have no coordinator.'];
  await pMap(
    active,
    async ({ groupId }) => {
      try {
        const queues = await shareQueues(client, groupId);
        found.push(...queueWarnings(groupId, queues));
        if (queues.some(({ dying }) => dying === null))
          reasons.push(
            'Some leaders do not report their jobs, because they are down, deny access or run Apache Kafka.',
          );
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        reasons.push(printable(error.message));
      }
    },
    { concurrency: requestsAtOnce },
  );
  found.sort((a, b) => a.what.localeCompare(b.what, 'en'));
  return reasons.length === 0 ? found : [...found, notChecked('all queues', reasons[0]!)];
}

function queueWarnings(group: string, queues: readonly PartitionQueue[]): Diagnostic[] {
  const stalled = queues.filter(({ problem, dying }) => problem !== null && dying !== 0);
  if (stalled.length === 0) return [];
  const jobs = countText(
    stalled.reduce((sum, { dying }) => sum + (dying ?? 0), 0),
    'failed job',
  );
  const what = `Share group ${group} cannot write the dead letters of ${jobs} in ${namesText(stalled.map(partitionName))}: ${stalled[0]!.problem}.`;
  const advice =
    'They keep their locks, and a partition without free locks delivers no job. Create or repair the dead-letter topic.';
  return [{ what: printable(what), advice }];
}
