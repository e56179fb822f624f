import type { NodeId, ThreadIndex } from '../base/brands.ts';

const nodeFields = [
  /** When the coordinator last wrote here, on the clock that all threads share. */
  'writtenAtMs',
  /** With Apache Kafka's numbers: see `brokerState`. */
  'brokerState',
  'isFenced',
  'isActiveController',
  'activeBrokers',
  'fencedBrokers',
  'publishedOffset',
  'imageOffset',
  'imageTimestampMs',
  'raftRole',
  'raftLeader',
  'raftVote',
  'raftEpoch',
  'raftHighWatermark',
  'raftEndOffset',
  'raftVoters',
  'raftObservers',
  'raftAppendRate',
  'raftFetchRate',
  'raftRequests',
  'raftResponses',
  'raftSentBytes',
  'raftReceivedBytes',
  /** Voters that this node, as the leader, has not heard from lately. */
  'silentVoters',
  /** A controller that only observes a quorum whose voters are dynamic. */
  'lacksVote',
  'isVoter',
  /** A controller that may have lost committed metadata, and has not caught up yet. */
  'hasMetadataLoss',
  /** The cluster went on without metadata that this node had, and the operator has not removed the marker. */
  'hasLostMetadata',
  /** A broker whose heartbeats get no response from an active controller. */
  'lacksController',
  /** Since this process started. */
  'uncleanElections',
  /** The defaults for topics without overrides. */
  // 0 if it is not set.
  'minInsyncReplicas',
  'retentionBytes',
  /** Shards that the node may have, but has not needed so far. */
  'unstartedShards',
  'shardsInUse',
  'handoffs',
  'failedHandoffs',
  /** Whether the node has been ready since it started. The metrics thread writes this cell, which outlasts it. */
  'wasReady',
] as const;

const shardFields = ['lateMs', 'isAlive', 'deaths', 'load', 'saturation'] as const;

export type NodeField = (typeof nodeFields)[number];
export type ShardField = (typeof shardFields)[number];

export const brokerState = { starting: 1, running: 3, leaving: 6, shuttingDown: 7 } as const;

const raftRoles: readonly string[] = [
  'unattached',
  'prospective',
  'candidate',
  'leader',
  'follower',
  'resigned',
  'observer',
];

/** How many fenced broker IDs are stored. Partitions led by further fenced brokers are not counted as offline. */
const fencedIdsKept = 256;

/**
 * The state of the node and its shards. The coordinator updates it a few times a second, so that scrapes interrupt no
 * other thread.
 */
export class NodeCells {
  private readonly cells: Float64Array;
  /** The last cells, which hold `fencedBrokers` broker IDs. */
  private readonly fencedIds: Float64Array;

  constructor(buffer: SharedArrayBuffer) {
    this.cells = new Float64Array(buffer);
    this.fencedIds = this.cells.subarray(-fencedIdsKept);
  }

  static allocate(shards: number): SharedArrayBuffer {
    return new SharedArrayBuffer((nodeFields.length + shards * shardFields.length + fencedIdsKept) * 8);
  }

  get(field: NodeField): number {
    return this.cells[nodeFields.indexOf(field)]!;
  }

  set(field: NodeField, value: number | boolean): void {
    this.cells[nodeFields.indexOf(field)] = Number(value);
  }

  setFenced(ids: readonly NodeId[]): void {
    this.set('fencedBrokers', ids.length);
    for (const [index, id] of ids.slice(0, fencedIdsKept).entries()) this.fencedIds[index] = id;
  }

  isFencedBroker(id: NodeId): boolean {
    const at = this.fencedIds.indexOf(id);
    return at >= 0 && at < this.get('fencedBrokers');
  }

  get raftRole(): string {
    return raftRoles[this.get('raftRole')] ?? 'unattached';
  }

  set raftRole(role: string) {
    this.set('raftRole', Math.max(0, raftRoles.indexOf(role)));
  }

  getShardField(shard: ThreadIndex, field: ShardField): number {
    return this.cells[this.at(shard, field)]!;
  }

  setShardField(shard: ThreadIndex, field: ShardField, value: number | boolean): void {
    this.cells[this.at(shard, field)] = Number(value);
  }

  private at(shard: ThreadIndex, field: ShardField): number {
    return nodeFields.length + shard * shardFields.length + shardFields.indexOf(field);
  }
}
