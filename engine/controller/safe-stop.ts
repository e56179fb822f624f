/** Decides whether a node may stop now (docs/internals/safe-shutdown.md). */
import { assert } from '../base/assert.ts';
import type { NodeId, Uuid } from '../base/brands.ts';
import { metadataLogLimits } from '../base/metadata-limits.ts';
import { configResourceType } from '../metadata/config/codes.ts';
import { brokerMinIsr, minIsrKey, registeredMinIsr } from '../metadata/config/min-insync-replicas.ts';
import type { PartitionShape } from '../metadata/image/partition-state.ts';
import { controllerRecord } from '../metadata/image/snapshot-records.ts';
import type { BrokerState, ControllerState } from '../metadata/image/states.ts';
import { membersOf, type QuorumMember, type QuorumProgress, votersIn } from '../metadata/quorum-members.ts';
import { isNeededInSync, type ReplicatedPartition, risksOfStop, type StopRisk } from '../metadata/stop-risks.ts';
import { errorCode } from '../protocol/errors.ts';
import type { OwnStopRequest } from '../protocol/generated/broker-heartbeat-request.js';
import type { StopVerdict } from '../protocol/generated/broker-heartbeat-response.js';
import type { MetadataRecord } from '../protocol/record-frame.ts';
import { registrationChange } from './broker-lifecycle.ts';
import { type Decision, type DecisionContext, decide, respond } from './decision.ts';
import { controllerLimits } from './limits.ts';
import { PartitionChanger } from './partition-changer.ts';
import type { KnownStopRequest, StopRequest } from './stop-requests.ts';

/** One process of a node, with its registrations. */
interface KnownNode {
  readonly id: NodeId;
  readonly incarnationId: Uuid | null;
  readonly broker: BrokerState | undefined;
  readonly controller: ControllerState | undefined;
  readonly request: KnownStopRequest | undefined;
  /** It was allowed to stop, or has begun a controlled shutdown without asking. It counts as down. */
  readonly isStopping: boolean;
}

type PartitionWithMinimum = ReplicatedPartition & { readonly minIsr: number };

type StopResponse = { readonly stopVerdict: StopVerdict } | { readonly errorCode: number };

/** @param own absent if a command asks. */
export function decideStop(context: DecisionContext, id: NodeId, own?: OwnStopRequest): Decision<StopResponse> {
  const quorum = context.quorum?.() ?? null;
  // The controller learns a moment later that this node no longer leads.
  if (quorum === null) return respond({ errorCode: errorCode.NOT_CONTROLLER });
  const cluster = new Cluster(context, quorum);
  const decision = own === undefined ? decidePlannedStop(cluster, id) : decideOwnStop(cluster, id, own);
  return { ...decision, response: { stopVerdict: decision.response } };
}

/** A node that was asked to stop wants to know whether it may. Its permission lasts until it registers again. */
function decideOwnStop(
  cluster: Cluster,
  id: NodeId,
  { incarnationId, pauseMs }: OwnStopRequest,
): Decision<StopVerdict> {
  const { context } = cluster;
  const registered = [context.image.broker(id), context.image.controller(id)].filter((each) => each !== undefined);
  const isRegistered = registered.some((each) => each.incarnationId === incarnationId);
  // A process that has only just started must not use the permission of its predecessor.
  if (!isRegistered && registered.length > 0) {
    return respond({ mayStop: false, reason: 'another process is registered with its ID' });
  }
  const node = cluster.node(id, isRegistered ? incarnationId : null);
  const allow = (reason: string, others: readonly KnownNode[] = []): Decision<StopVerdict> => ({
    ...decide([node, ...others].flatMap(permissionRecords), { mayStop: true, reason }),
    ...(node.incarnationId === null && { stopRequest: requestOf(node, 'allowed') }),
  });
  const others = cluster.remaining().filter((other) => other.id !== id);
  // A new controller knows a broker that is starting only once that has fetched from it.
  const knowsAll = context.nowMs - context.sessions.stopRequests.activeSinceMs > controllerLimits.liveVoterMs;
  // All get their permission now, because there may be no controller left to ask afterwards.
  if (knowsAll && others.every(({ request }) => request?.is === 'waiting')) {
    return allow('all remaining nodes were asked to stop', others);
  }
  if (node.isStopping) return allow('the controller has allowed it already');
  const risks = cluster.risksOf(node);
  const obstacle = risks.find(({ isLasting }) => !isLasting)?.text ?? recentReturn(context, others, pauseMs);
  if (obstacle === undefined) return allow(reasonDespite(risks));
  return { ...respond({ mayStop: false, reason: obstacle }), stopRequest: requestOf(node, 'waiting') };
}

/** A command is about to stop a node, which then does not wait. The permission expires, in case the command fails. */
function decidePlannedStop(cluster: Cluster, id: NodeId): Decision<StopVerdict> {
  const node = cluster.node(id);
  const risks = cluster.risksOf(node);
  const obstacle = risks.find(({ isLasting }) => !isLasting);
  const decision = respond({ mayStop: obstacle === undefined, reason: obstacle?.text ?? reasonDespite(risks) });
  // Remembering any ID that a client names would take unbounded memory.
  if (!cluster.has(id)) return decision;
  const is = obstacle === undefined ? 'allowed' : (node.request?.is ?? 'planned');
  return { ...decision, stopRequest: { ...requestOf(node, is), isOfCommand: true } };
}

/** Clients may still have the former address of a node that has just returned, so it cannot take over yet. */
function recentReturn(
  { sessions, nowMs }: DecisionContext,
  nodes: readonly KnownNode[],
  pauseMs: number,
): string | undefined {
  const recent = nodes.find(
    ({ broker, controller }) => sessions.returns.msSinceReturn(broker, controller, nowMs) < pauseMs,
  );
  return recent && `node ${recent.id} has been back for less than millrace.safe.shutdown.pause.ms`;
}

function requestOf({ id, incarnationId }: KnownNode, is: StopRequest['is']): StopRequest {
  return { nodeId: id, incarnationId, is };
}

function reasonDespite(risks: readonly StopRisk[]): string {
  assert(
    risks.every(({ isLasting }) => isLasting),
    'a node must wait for a risk that can pass',
  );
  if (risks.length === 0) return 'the quorum and min.insync.replicas hold without it';
  return `waiting cannot help, because ${risks.map(({ text }) => text).join(', and ')}`;
}

function permissionRecords({ broker, controller }: KnownNode): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  if (broker !== undefined && !broker.mayStop) records.push(registrationChange(broker, { mayStop: true }, 0));
  if (controller !== undefined && !controller.mayStop) records.push(controllerRecord({ ...controller, mayStop: true }));
  return records;
}

/** The cluster as it will be once the nodes that are stopping have stopped. */
class Cluster {
  readonly context: DecisionContext;
  private readonly members: readonly QuorumMember[];
  private readonly leaderTimeMs: number;
  private readonly lastFetchMs = new Map<NodeId, number>();

  constructor(context: DecisionContext, quorum: QuorumProgress) {
    this.context = context;
    this.members = membersOf(quorum);
    this.leaderTimeMs = this.members.find(({ role }) => role === 'active')!.lastFetchMs;
    // A node whose disk was replaced is listed with both of its directories.
    for (const { id, lastFetchMs } of this.members) {
      if (lastFetchMs > (this.lastFetchMs.get(id) ?? -1)) this.lastFetchMs.set(id, lastFetchMs);
    }
  }

  has(id: NodeId): boolean {
    return this.context.image.broker(id) !== undefined || this.members.some((member) => member.id === id);
  }

  node(id: NodeId, incarnationId = this.latestIncarnation(id)): KnownNode {
    const { image, sessions, nowMs } = this.context;
    const [anyBroker, anyController] = [image.broker(id), image.controller(id)];
    const broker = anyBroker?.incarnationId === incarnationId ? anyBroker : undefined;
    const controller = anyController?.incarnationId === incarnationId ? anyController : undefined;
    const request = sessions.stopRequests.find(id, incarnationId, nowMs);
    const isStopping = Boolean(
      broker?.mayStop || broker?.inControlledShutdown || controller?.mayStop || request?.is === 'allowed',
    );
    return { id, incarnationId, broker, controller, request, isStopping };
  }

  /** A node that has changed its roles leaves a registration behind, and a combined node registers its controller first. */
  private latestIncarnation(id: NodeId): Uuid | null {
    const [broker, controller] = [this.context.image.broker(id), this.context.image.controller(id)];
    const isVoter = votersIn(this.members).some((voter) => voter.id === id);
    return (isVoter ? (controller ?? broker) : (broker ?? controller))?.incarnationId ?? null;
  }

  risksOf(node: KnownNode): StopRisk[] {
    const { image, nowMs } = this.context;
    // A node that has frozen, or stopped without asking, appears live for seconds. So it must have fetched the metadata
    // log since the request.
    const maxAgeMs = Math.min(nowMs - (node.request?.sinceMs ?? nowMs), controllerLimits.liveVoterMs);
    const isDown = (voter: QuorumMember): boolean =>
      this.node(voter.id).isStopping || this.leaderTimeMs - voter.lastFetchMs > maxAgeMs;
    const members = this.members.map((member): QuorumMember => {
      if (member.role === 'observer') return member;
      // A new controller may not have heard from the node itself yet, which must not pass for a voter that is lost.
      if (member.id === node.id) return { ...member, role: 'standby' };
      return isDown(member) ? { ...member, role: 'silent' } : member;
    });
    const risksWith = (partitions: Iterable<PartitionWithMinimum>) =>
      risksOfStop(node.id, partitions, ({ minIsr }) => minIsr, members);
    if (image.broker(node.id) === undefined) return risksWith([]);
    const others = [...image.brokers()].map(([, broker]) => broker).filter(({ id }) => id !== node.id);
    const isGone = ({ id, mayStop }: BrokerState): boolean =>
      mayStop === true || this.node(id).isStopping || this.msSinceFetch(id) > controllerLimits.liveVoterMs;
    // Counting such a broker as down would read every partition at each first request, although it fetches in a moment.
    const awaited = others.find((each) => !each.fenced && !isGone(each) && this.msSinceFetch(each.id) > maxAgeMs);
    if (awaited !== undefined) {
      return [
        ...risksWith([]),
        { text: `broker ${awaited.id} has not shown yet that it is running`, isLasting: false },
      ];
    }
    return risksWith(this.partitionsThatNeed(node.id, new Set(others.filter(isGone).map(({ id }) => id))));
  }

  private msSinceFetch(id: NodeId): number {
    return this.leaderTimeMs - (this.lastFetchMs.get(id) ?? Number.NEGATIVE_INFINITY);
  }

  /** The min.insync.replicas of each broker. Without eligible leader replicas, it may differ from this controller's. */
  private minimumsOfBrokers(): Map<NodeId, number> {
    const { image } = this.context;
    const clusterWide = image.configs(configResourceType.broker, '');
    const minimums = new Map<NodeId, number>();
    for (const [id, { features }] of image.brokers()) {
      const ofBroker = image.configs(configResourceType.broker, String(id));
      minimums.set(id, brokerMinIsr(registeredMinIsr(features), { clusterWide, ofBroker }) ?? 1);
    }
    return minimums;
  }

  private *partitionsThatNeed(id: NodeId, down: ReadonlySet<NodeId>): Generator<PartitionWithMinimum> {
    const { image } = this.context;
    const changer = new PartitionChanger(this.context);
    const minimums = this.minimumsOfBrokers();
    const inSyncOf = ({ isr }: PartitionShape) => (down.size === 0 ? isr : isr.filter((each) => !down.has(each)));
    for (const [topicId, { name: topic }] of image.topics()) {
      const hasOwnMinimum = image.configs(configResourceType.topic, topic).has(minIsrKey);
      // Any replica may become the leader, so the highest of their minimums counts.
      const minIsrOf = (shape: PartitionShape): number =>
        Math.max(
          changer.minIsr(topicId, shape),
          ...(hasOwnMinimum ? [] : shape.replicas.map((each) => minimums.get(each) ?? 1)),
        );
      // Most topics are skipped by their few shapes, because this is repeated while a node waits.
      if (image.partitionShapes(topicId)?.some((each) => isNeededInSync(id, inSyncOf(each), minIsrOf(each))) === false)
        continue;
      for (let partition = 0, count = image.partitionCount(topicId); partition < count; partition++) {
        const state = image.partition(topicId, partition)!;
        yield { topic, partition, replicas: state.replicas, inSync: inSyncOf(state), minIsr: minIsrOf(state) };
      }
    }
  }

  /** The nodes that may be running, including those that are starting, and that are not stopping. */
  remaining(): KnownNode[] {
    const { image, sessions, nowMs } = this.context;
    // A new controller cannot know yet whether a voter that it has not heard from is down.
    const ageOf = ({ lastFetchMs }: QuorumMember): number =>
      lastFetchMs < 0 ? nowMs - sessions.stopRequests.activeSinceMs : this.leaderTimeMs - lastFetchMs;
    const ids = new Set(
      this.members.filter((each) => ageOf(each) <= metadataLogLimits.silentVoterMs).map(({ id }) => id),
    );
    for (const [id, { fenced }] of image.brokers()) if (!fenced) ids.add(id);
    return [...ids].map((id) => this.node(id)).filter(({ isStopping }) => !isStopping);
  }
}
