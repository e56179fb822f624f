import { sameList } from '../../metadata/image/partition-state.ts';
import type { BrokerState } from '../../metadata/image/states.ts';
import { hasCordonedDirectories, hasDirectoryAssignment } from '../../metadata/record-versions.ts';
import { errorCode } from '../../protocol/errors.ts';
import { metadataVersionFeature } from '../../protocol/features.ts';
import type { BrokerHeartbeatRequest } from '../../protocol/generated/broker-heartbeat-request.js';
import type { BrokerHeartbeatResponse } from '../../protocol/generated/broker-heartbeat-response.js';
import { maxMonitoredHosts } from '../../protocol/silent-hosts.ts';
import type { Init } from '../../protocol/types.ts';
import { beginControlledShutdown, fenceBroker, registrationChange, unfenceBroker } from '../broker-lifecycle.ts';
import type { BrokerContact } from '../broker-sessions.ts';
import { currentBroker, type Decision, type DecisionContext, respond } from '../decision.ts';
import { areOtherDisksResponsive } from '../impaired-replicas.ts';
import {
  handleBrokerUnavailable,
  handleDirectoriesOffline,
  hasLeaderships,
  isLargeClusterStopped,
} from '../leadership.ts';
import { controllerLimits } from '../limits.ts';
import { PartitionChanger } from '../partition-changer.ts';
import { decideStop } from '../safe-stop.ts';

type Response = Init<BrokerHeartbeatResponse>;
type BrokerMode = 'fenced' | 'unfenced' | 'controlled-shutdown' | 'shutdown-now';

/** BrokerHeartbeat (KIP-631): the broker requests a state, and the controller responds with its actual state. */
export function brokerHeartbeat(context: DecisionContext, request: BrokerHeartbeatRequest): Decision<Response> {
  if (request.stopRequest !== undefined) return decideStop(context, request.brokerId, request.stopRequest);
  const broker = currentBroker(context, request);
  const { silentHosts = [], impairedLogDirs = [] } = request;
  const isInvalid =
    silentHosts === null ||
    silentHosts.length > maxMonitoredHosts ||
    impairedLogDirs === null ||
    impairedLogDirs.length > controllerLimits.impairedLogDirs;
  if (broker === undefined || isInvalid) {
    const code = broker === undefined ? errorCode.STALE_BROKER_EPOCH : errorCode.INVALID_REQUEST;
    return respond({ throttleTimeMs: 0, errorCode: code, isCaughtUp: false, isFenced: true });
  }
  const caughtUp = request.currentMetadataOffset >= BigInt(broker.epoch);
  const mode = nextMode(context, broker, request, caughtUp);
  const changer = new PartitionChanger(context);
  changeMode(changer, broker, mode);
  if (
    changer.isPartial &&
    request.wantShutDown &&
    broker.inControlledShutdown &&
    isLargeClusterStopped(context, broker.id)
  ) {
    return allowImmediateShutdown(broker, request, caughtUp);
  }
  changeDirectories(changer, broker, request);
  const contact: BrokerContact = {
    brokerId: broker.id,
    epoch: broker.epoch,
    metadataOffset: Number(request.currentMetadataOffset),
    is: changer.isPartial ? 'here' : contactOf[mode],
    ...(silentHosts.length > 0 ? { silentHosts } : {}),
    ...(impairedLogDirs.length > 0 ? { impairedLogDirs } : {}),
  };
  // After a partial decision the broker keeps its state, and its next heartbeat triggers the next part.
  const reached = changer.isPartial ? modeOf(broker) : mode;
  const response = {
    throttleTimeMs: 0,
    errorCode: 0,
    isCaughtUp: caughtUp,
    isFenced: reached === 'fenced' || reached === 'shutdown-now',
    shouldShutDown: reached === 'shutdown-now',
  };
  return {
    records: changer.records,
    atomic: false,
    response,
    contact,
    needsElections: changer.isPartial && mode === 'unfenced',
  };
}

/**
 * No broker is left to take over, so moving the leaderships would only delay the shutdown. The broker stays unfenced
 * until its session ends or it registers again, as if the controllers had stopped first.
 */
function allowImmediateShutdown(
  { id, epoch }: BrokerState,
  request: BrokerHeartbeatRequest,
  isCaughtUp: boolean,
): Decision<Response> {
  const metadataOffset = Number(request.currentMetadataOffset);
  return {
    ...respond({ throttleTimeMs: 0, errorCode: 0, isCaughtUp, isFenced: true, shouldShutDown: true }),
    contact: { brokerId: id, epoch, metadataOffset, is: 'gone' },
  };
}

const contactOf = {
  fenced: 'here',
  unfenced: 'here',
  'controlled-shutdown': 'leaving',
  'shutdown-now': 'gone',
} as const;

function modeOf(broker: BrokerState): BrokerMode {
  if (broker.fenced) return 'fenced';
  return broker.inControlledShutdown ? 'controlled-shutdown' : 'unfenced';
}

function nextMode(
  context: DecisionContext,
  broker: BrokerState,
  request: BrokerHeartbeatRequest,
  caughtUp: boolean,
): BrokerMode {
  const wantsFence = request.wantFence || hasNoDirectory(broker, request);
  switch (modeOf(broker)) {
    case 'fenced':
      if (request.wantShutDown) return 'shutdown-now';
      return !wantsFence && caughtUp ? 'unfenced' : 'fenced';
    case 'unfenced':
      if (wantsFence && !isFencingFutile(context, broker, request))
        return request.wantShutDown ? 'shutdown-now' : 'fenced';
      if (!request.wantShutDown) return 'unfenced';
      return hasLeaderships(context, broker.id) ? 'controlled-shutdown' : 'shutdown-now';
    default:
      return isShutdownPropagated(context, broker) ? 'shutdown-now' : 'controlled-shutdown';
  }
}

/** A broker asks to be fenced when a hung disk blocks a shard. That is futile unless other brokers are healthy. */
function isFencingFutile(context: DecisionContext, { id }: BrokerState, request: BrokerHeartbeatRequest): boolean {
  return (request.impairedLogDirs?.length ?? 0) > 0 && !areOtherDisksResponsive(context, id);
}

/**
 * Whether all of the broker's directories are offline, in which case Apache Kafka's brokers exit. Metadata records
 * cannot express that state, so the broker is fenced.
 */
function hasNoDirectory({ logDirs }: BrokerState, { offlineLogDirs }: BrokerHeartbeatRequest): boolean {
  return logDirs.length > 0 && new Set(logDirs).isSubsetOf(new Set(offlineLogDirs));
}

/** Whether every active broker knows the new leaders, so that none sends clients to this broker any more. */
function isShutdownPropagated({ sessions, image }: DecisionContext, { id }: BrokerState): boolean {
  const offset = sessions.shutdownOffset(id);
  return offset !== -1 && offset <= sessions.lowestActiveOffset(image);
}

function changeMode(changer: PartitionChanger, broker: BrokerState, mode: BrokerMode): void {
  if (mode === modeOf(broker)) {
    // The broker may still lead partitions if the last decision was partial or the controller has failed over.
    const isBegun = mode === 'controlled-shutdown' && changer.context.sessions.shutdownOffset(broker.id) === -1;
    if (isBegun) handleBrokerUnavailable(changer, broker.id);
    return;
  }
  if (mode === 'unfenced') unfenceBroker(changer, broker);
  else if (mode === 'controlled-shutdown') beginControlledShutdown(changer, broker);
  else fenceBroker(changer, broker);
}

/** Records offline (KIP-858) and cordoned directories. */
function changeDirectories(changer: PartitionChanger, broker: BrokerState, request: BrokerHeartbeatRequest): void {
  const metadataVersion = changer.context.image.featureLevel(metadataVersionFeature);
  if (!hasDirectoryAssignment(metadataVersion)) return;
  const offline = new Set(request.offlineLogDirs).intersection(new Set(broker.logDirs));
  if (offline.size > 0 && offline.size < broker.logDirs.length) {
    handleDirectoriesOffline(changer, broker.id, offline);
    const logDirs = broker.logDirs.filter((dir) => !offline.has(dir));
    if (changer.hasRoom()) changer.records.push(registrationChange(broker, { logDirs }, 2));
  }
  const { cordonedLogDirs } = request;
  if (cordonedLogDirs === null || !hasCordonedDirectories(metadataVersion)) return;
  if (broker.cordonedLogDirs === null || !sameList(broker.cordonedLogDirs, cordonedLogDirs)) {
    changer.records.push(registrationChange(broker, { cordonedLogDirs }, 3));
  }
}
