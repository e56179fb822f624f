/** A survey has only the topics that its user may describe, so a broker can look empty while it has others. */

import type { Client } from '../../client/client.ts';
import { deniedTopics, listingGaps } from '../../client/listing.ts';
import { type ClusterSurvey, readDisks, topicsOf } from '../balance/survey.ts';
import { countText } from '../count-text.ts';

/** What the survey lacks, as a phrase that follows "the broker"; null if it has all of the broker's replicas. */
export async function hiddenReplicas(client: Client, survey: ClusterSurvey, id: number): Promise<string | null> {
  if ((await listingGaps(client, 'Topic')).length === 0) return null;
  if (!survey.brokers.some((each) => each.id === id && each.isUp)) {
    return 'is down, and may have replicas of topics that you are not authorized to describe';
  }
  const stored = (await readDisks(client, id, null)).sizeBytes.keys().map((name) => name.replace(/-\d+$/, ''));
  const { length } = await deniedTopics(client, [...new Set(stored).difference(new Set(topicsOf(survey)))]);
  return length === 0 ? null : `has replicas of ${countText(length, 'topic')} that you are not authorized to describe`;
}
