/** Rules for topics with delayed records or retries. Apache Kafka's brokers would deliver waiting records at once. */
import type { NodeId } from '../base/brands.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { isTrue, trim } from '../metadata/config/types.ts';
import { errorCode } from '../protocol/errors.ts';
import { type ApiError, apiError } from './api-error.ts';
import type { DecisionContext } from './decision.ts';
import { type Placement, placeDefaultReplicas, placeReplicas } from './placement.ts';

type Configs = ReadonlyMap<string, string>;

const pausesKey = 'millrace.retry.pauses.ms';
const deadLetterKey = 'errors.deadletterqueue.topic.name';
const reason = 'runs Apache Kafka, which would deliver delayed records at once';

const isSet = (configs: Configs, key: string): boolean => trim(configs.get(key) ?? '') !== '';
const isRetryTopic = (configs: Configs): boolean => isSet(configs, pausesKey) || isSet(configs, deadLetterKey);
const delaysRecords = (configs: Configs): boolean =>
  isTrue(configs.get('millrace.delayed.delivery')) || isRetryTopic(configs);

export function topicConfigsOf({ image }: DecisionContext, topic: string): Configs {
  return image.configs(configResourceType.topic, topic);
}

/** Whether the broker should not lead partitions of a topic with these configs. */
export function ignoresDelays({ sessions }: DecisionContext, configs: Configs, id: NodeId): boolean {
  return sessions.runsApacheKafka(id) && delaysRecords(configs);
}

/** As `placeReplicas`, but only on brokers that may lead the topic. A null `factor` follows their number. */
export function placeTopicReplicas(
  context: DecisionContext,
  configs: Configs,
  partitions: number,
  factor: number | null,
): Placement {
  const all = [...context.image.brokers()];
  const suitable = all.filter(([id]) => !ignoresDelays(context, configs, id));
  const image = { brokers: () => suitable };
  const placed =
    factor === null
      ? placeDefaultReplicas(image, partitions, context.random)
      : placeReplicas(image, partitions, factor, context.random);
  if (!('problem' in placed) || suitable.length === all.length) return placed;
  return { problem: `${placed.problem} A broker is not eligible if it ${reason}.` };
}

/** Why the first of these replicas cannot be the preferred leader, or null. */
export function preferredLeaderProblem(
  context: DecisionContext,
  configs: Configs,
  [first]: readonly NodeId[],
): string | null {
  return ignoresDelays(context, configs, first)
    ? `Broker ${first} cannot be the first replica, because it ${reason}.`
    : null;
}

/** Returns why this config change is invalid for an existing topic, or null. */
export function delayChangeProblem(
  context: DecisionContext,
  name: string,
  before: Configs,
  after: Configs,
): ApiError | null {
  const refuse = (message: string) => apiError(errorCode.INVALID_CONFIG, message);
  const { image, sessions } = context;
  const topic = image.topicByName(name);
  if (topic === undefined || delaysRecords(before) || !delaysRecords(after)) return null;
  for (let index = image.partitionCount(topic.id) - 1; index >= 0; index--) {
    const { leader, replicas } = image.partition(topic.id, index)!;
    const id = [leader, replicas[0]].find((one) => sessions.runsApacheKafka(one));
    if (id !== undefined)
      return refuse(`Reassign ${name}-${index} first: its leader or first replica, broker ${id}, ${reason}.`);
  }
  return null;
}
