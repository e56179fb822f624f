/** A survey lists only the topics that the user may describe, so a broker with hidden topics can look empty. */

import type { Client } from '#client/client.ts';
import { deniedTopics, listingGaps } from '#client/listing.ts';
import { countText } from '../../common/text/count-text.ts';
import { type ClusterSurvey, readDisks, topicsOf } from '../survey.ts';

/** What a drain would leave behind, as a phrase that follows "the broker"; null if no hidden topic is found. */
export async function hiddenReplicas(client: Client, survey: ClusterSurvey, id: number): Promise<string | null> {
  if ((await listingGaps(client, 'Topic')).length === 0) return null;
  const live = liveBrokers(survey);
  const isUp = live.includes(id);
  const hidden = await hiddenAmong(client, survey, await partitionsOn(client, isUp ? [id] : live));
  return hidden && `${isUp ? 'has' : 'is down, and may have'} replicas of ${hidden}`;
}

/** Like `hiddenReplicas`, for the partitions that stopping this broker would take offline. */
export async function hiddenLastReplicas(client: Client, survey: ClusterSurvey, id: number): Promise<string | null> {
  if ((await listingGaps(client, 'Topic')).length === 0) return null;
  const others = liveBrokers(survey).filter((each) => each !== id);
  const [here, elsewhere] = await Promise.all([partitionsOn(client, [id]), partitionsOn(client, others)]);
  const hidden = await hiddenAmong(client, survey, here.difference(elsewhere));
  return hidden && `has the only live replicas of partitions in ${hidden}`;
}

function liveBrokers({ brokers }: ClusterSurvey): number[] {
  return brokers.filter(({ isUp }) => isUp).map(({ id }) => id);
}

async function partitionsOn(client: Client, brokers: readonly number[]): Promise<Set<string>> {
  const disks = await Promise.all(brokers.map((id) => readDisks(client, id, null)));
  return new Set(disks.flatMap(({ sizeBytes }) => [...sizeBytes.keys()]));
}

async function hiddenAmong(client: Client, survey: ClusterSurvey, partitions: Set<string>): Promise<string | null> {
  const topics = new Set(partitions.values().map((name) => name.replace(/-\d+$/, '')));
  const { length } = await deniedTopics(client, [...topics.difference(new Set(topicsOf(survey)))]);
  return length === 0 ? null : `${countText(length, 'topic')} that you are not authorized to describe`;
}
