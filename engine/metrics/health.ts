import { expiryWarnings } from '../base/certificate-expiry.ts';
import { limits } from '../base/limits.ts';
import { waitAdvice, waitText } from '../protocol/scrub-report.ts';
import { sumGauge } from './collect-shards.ts';
import { type MetricsMoment, type MetricsSource, runningShards } from './metrics-source.ts';
import { brokerState } from './node-cells.ts';

export interface Health {
  readonly status: 'ok' | 'unavailable';
  /** The reasons why clients cannot be served. */
  readonly reasons: readonly string[];
  /** Problems that need an administrator but do not stop the node from serving. */
  readonly warnings: readonly string[];
  readonly nodeId: number;
  readonly clusterId: string;
  readonly version: string;
  /** Whether the node waits until it is safe to stop. */
  readonly safeShutdown: boolean;
  readonly shards: readonly { readonly shard: number; readonly isAlive: boolean; readonly lateMs: number }[];
  readonly logDirectories: readonly { readonly path: string; readonly isOnline: boolean }[];
  readonly metadataLog: { readonly leaderId: number; readonly epoch: number; readonly highWatermark: number };
}

/** The reasons that a node has while its controllers are missing. */
export const reasonsWithoutQuorum = {
  starting: 'the node is starting',
  fenced: 'the controller has fenced this broker',
  leaderless: 'the metadata quorum has no leader',
};

const noVote =
  'this controller is not a voter in the metadata quorum: `millrace status` and the log show the commands that add it';
const noController =
  'this broker cannot reach an active controller: check that a majority of the controllers is running and reachable';

/** Whether clients can be served. An offline log directory only stops its own partitions, not the node. */
export function healthOf(source: MetricsSource, moment: MetricsMoment): Health {
  const { node, directories } = source;
  const shards = Array.from({ length: runningShards(source) }, (_, shard) => ({
    shard,
    isAlive: node.getShardField(shard, 'isAlive') === 1,
    lateMs: Math.round(node.getShardField(shard, 'lateMs')),
  }));
  const reasons: string[] = [];
  const silentMs = moment.sharedMs - node.get('writtenAtMs');
  const state = node.get('brokerState');
  if (silentMs > limits.lateShardMs) {
    reasons.push(`the coordinator has been unresponsive for ${Math.round(silentMs)} ms`);
  }
  if (state === brokerState.starting) reasons.push(reasonsWithoutQuorum.starting);
  else if (state !== brokerState.running) reasons.push('the node is shutting down');
  else if (node.get('isFenced') === 1) reasons.push(reasonsWithoutQuorum.fenced);
  if (node.get('raftLeader') < 0) reasons.push(reasonsWithoutQuorum.leaderless);
  for (const { shard, isAlive, lateMs } of shards) {
    if (!isAlive) reasons.push(`shard ${shard} died and is being restarted`);
    else if (lateMs > limits.lateShardMs) reasons.push(`shard ${shard} has been unresponsive for ${lateMs} ms`);
  }
  const logDirectories = directories.map((one) => ({ path: one.path, isOnline: one.isOnline() }));
  if (logDirectories.every(({ isOnline }) => !isOnline)) reasons.push('every log directory is offline');
  return {
    status: reasons.length === 0 ? 'ok' : 'unavailable',
    reasons,
    warnings: [
      ...(node.get('lacksVote') === 1 ? [noVote] : []),
      ...(source.quorumWarnings?.() ?? []),
      ...(node.get('lacksController') === 1 ? [noController] : []),
      ...waitWarnings(source),
      ...directories.filter(({ health }) => health?.isFull).map(({ path }) => `the log directory ${path} is full`),
      ...directories.filter(({ health }) => health?.isHung).map(({ path }) => `the log directory ${path} is hung`),
      ...(source.storeWarnings?.() ?? []).map(({ text }) => text),
      ...expiryWarnings(source.certificates?.() ?? [], moment.wallMs),
    ],
    nodeId: source.nodeId,
    clusterId: source.clusterId,
    version: source.version,
    safeShutdown: source.hasSafeShutdown === true,
    shards,
    logDirectories,
    metadataLog: {
      leaderId: node.get('raftLeader'),
      epoch: node.get('raftEpoch'),
      highWatermark: node.get('raftHighWatermark'),
    },
  };
}

function waitWarnings(source: MetricsSource): string[] {
  const count = sumGauge(source, 'waitingPartitions');
  const waits = { count, brokers: [sumGauge(source, 'awaitedBroker')], partitions: [] };
  return count === 0 ? [] : [`${waitText(waits)}. ${waitAdvice}`];
}
