/** The replicas of new topics for which nobody has set a replication factor (docs/decisions/0077). */
import type { NodeId } from '../base/brands.ts';
import { maxDefaultReplicas } from '../base/replication-factor.ts';
import { growingTopics, growthFeatureName } from '../metadata/config/growing-topics.ts';
import type { WrittenView } from '../metadata/image/image-view.ts';
import { hasControllerRegistration } from '../metadata/record-versions.ts';
import { brokerRoleFeature, metadataVersionFeature } from '../protocol/features.ts';
import type { CreatableTopic, CreateTopicsRequest } from '../protocol/generated/create-topics-request.js';
import type { DecisionContext } from './decision.ts';
import { controllerLimits } from './limits.ts';

/** Whether it is an internal topic whose number of replicas every broker has left open. */
export function growsWithCluster(image: WrittenView, topic: string): boolean {
  if (!growingTopics.includes(topic)) return false;
  const feature = growthFeatureName(topic);
  return [...image.brokers()].every(([, { features }]) => features.some(({ name }) => name === feature));
}

/**
 * Whether the number of brokers decides the topic's replication factor. Brokers ask for three replicas of an internal
 * topic, and not for -1, for which a controller of Apache Kafka or 0.9.0 would give them one.
 */
export function hasDefaultReplicas({ image, settings }: DecisionContext, topic: CreatableTopic): boolean {
  if (topic.assignments.length > 0) return false;
  if (topic.replicationFactor === -1) return settings.defaultReplicationFactor === null;
  return topic.replicationFactor === maxDefaultReplicas && growsWithCluster(image, topic.name);
}

/** The voters that are expected to register as brokers, while a new topic would get too few replicas without them. */
export function awaitedVoters({ image, settings, sessions, voters, nowMs }: DecisionContext): NodeId[] {
  if ([...image.brokers()].length >= maxDefaultReplicas) return [];
  if (!hasControllerRegistration(image.featureLevel(metadataVersionFeature))) return [];
  return (voters?.() ?? []).filter((id) => {
    if (image.broker(id) !== undefined) return false;
    const controller = image.controller(id);
    // The roles of a voter that has never run are unknown, and most likely those of this one.
    if (controller === undefined) return settings.isBroker === true;
    // Without the time limit, a broker that an operator has unregistered would be awaited for ever.
    const isStarting = sessions.returns.msSinceReturn(undefined, controller, nowMs) < controllerLimits.brokerStartMs;
    return isStarting && controller.features.some(({ name }) => name === brokerRoleFeature.name);
  });
}

/** Whether to decide the request later. Waiting delays a broker's other requests, so it ends soon after an election. */
export function waitsForVoters(context: DecisionContext, { topics }: CreateTopicsRequest): boolean {
  return (
    context.nowMs - context.sessions.stopRequests.activeSinceMs < controllerLimits.voterWaitMs &&
    awaitedVoters(context).length > 0 &&
    topics.some((topic) => hasDefaultReplicas(context, topic))
  );
}
