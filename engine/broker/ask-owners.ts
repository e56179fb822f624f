import { assert } from '../base/assert.ts';
import type { PartitionRow, ThreadIndex, TopicRow } from '../base/brands.ts';
import { countdown } from '../base/countdown.ts';
import { limits } from '../base/limits.ts';
import { errorCode } from '../protocol/errors.ts';
import { leaderEpochError } from '../protocol/leader-epoch-error.ts';
import type { PartitionRequestFor } from './partition-requests.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';

/**
 * Where to find a partition that this node leads or follows, and the generation of its topic's row at the time of the
 * lookup.
 */
export interface PartitionLocation {
  readonly owner: ThreadIndex;
  readonly row: PartitionRow;
  readonly topicGeneration: number;
}

/**
 * The location of a partition, or the error code for a request to it. `topicRow` is -1 for an unknown topic. Unless
 * `onlyOfLeader` is set, a follower replica is acceptable. `currentLeaderEpoch` is the epoch that the request expects,
 * or -1 for none.
 */
export function locatePartition(
  services: BrokerServices,
  topicRow: TopicRow,
  partition: number,
  { onlyOfLeader = true, currentLeaderEpoch = -1 } = {},
): PartitionLocation | number {
  const { topics, partitions } = services;
  const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, partition);
  if (row < 0) return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const isHere =
    partitions.leader(row) === services.nodeId || (!onlyOfLeader && partitions.hasReplica(row, services.nodeId));
  if (!isHere) return notLeaderError(services, row, currentLeaderEpoch);
  const owner = services.placement.shardOf(topics.nameHashOf(topicRow), partition);
  return { owner, row, topicGeneration: topics.generationOf(topicRow) };
}

/**
 * The error code for a partition that this node does not lead. If its replica here is offline, the code is a storage
 * error, even after the controller has moved the leadership. A follower reports a leader epoch mismatch first: if the
 * request's epoch is newer, this node has not learned of it yet.
 */
export function notLeaderError(services: BrokerServices, row: PartitionRow, currentLeaderEpoch = -1): number {
  if (services.isOffline(row)) return errorCode.KAFKA_STORAGE_ERROR;
  const { partitions, nodeId } = services;
  const wrongEpoch = partitions.hasReplica(row, nodeId)
    ? leaderEpochError(currentLeaderEpoch, partitions.leaderEpoch(row))
    : 0;
  return wrongEpoch === 0 ? errorCode.NOT_LEADER_OR_FOLLOWER : wrongEpoch;
}

/** An item of a request, the shard that it goes to, and a callback for its response. */
export interface OwnerItem<Item, Response> {
  readonly owner: ThreadIndex;
  readonly item: Item;
  /** Undefined: the shard died before it could respond. */
  onResponse(response: Response | undefined): void;
}

export interface OwnerRequest<Item, Response> {
  readonly items: readonly OwnerItem<Item, Response>[];
  ask(items: readonly Item[]): PartitionRequestFor<Response>;
  /** Called when every item has its result. */
  done(): void;
  /** The maximum number of items in one message; a longer request is sent as several consecutive messages. */
  readonly itemsPerMessage?: number;
}

/** Sends each owning shard its items, in parallel. If `onResponse` or `done` throws, only `request` fails. */
export function askOwners<Item, Response>(
  services: BrokerServices,
  request: Request,
  query: OwnerRequest<Item, Response>,
): void {
  const byOwner = new Map<ThreadIndex, OwnerItem<Item, Response>[]>();
  for (const item of query.items) {
    const known = byOwner.get(item.owner);
    if (known === undefined) byOwner.set(item.owner, [item]);
    else known.push(item);
  }
  const oneDone = countdown(byOwner.size, () => guarded(services, request, () => query.done()));
  for (const [owner, items] of byOwner) askOwner(services, request, query, owner, items, oneDone);
}

function askOwner<Item, Response>(
  services: BrokerServices,
  request: Request,
  query: OwnerRequest<Item, Response>,
  owner: ThreadIndex,
  items: readonly OwnerItem<Item, Response>[],
  done: () => void,
): void {
  const step = query.itemsPerMessage ?? limits.itemsPerRequest;
  const askFrom = (from: number): void => {
    if (from >= items.length) {
      done();
      return;
    }
    const some = items.slice(from, from + step);
    const message = query.ask(some.map(({ item }) => item));
    services.askPartition(owner, message, (given) => {
      // The type of `ask` guarantees that the request has these results.
      const responses = given as readonly Response[] | undefined;
      guarded(services, request, () => {
        assert(
          responses === undefined || responses.length === some.length,
          'a shard returned the wrong number of results',
        );
        some.forEach((item, index) => {
          item.onResponse(responses?.[index]);
        });
      });
      askFrom(from + some.length);
    });
  };
  askFrom(0);
}

function guarded(services: BrokerServices, request: Request, run: () => void): void {
  try {
    run();
  } catch (error) {
    services.fail(request, error);
  }
}

/** Receives the response of the shard that hosts the state machine, or undefined if that shard died. */
type MachineCallback = (response: { readonly errorCode: number; readonly reply: unknown } | undefined) => void;

/**
 * Uses `ask` to call the state machine of an internal topic's partition, if this node leads it. If `onResponse` throws,
 * only this request fails.
 */
export function askMachine<Reply, Asked>(
  services: BrokerServices,
  request: Request,
  topic: string,
  partition: number,
  onResponse: (errorCode: number, reply: Reply | null) => void,
  ask: (place: PartitionLocation, told: MachineCallback) => Asked,
): Asked | undefined {
  const told: MachineCallback = (response) => {
    try {
      // The shard may have written the change before it died. The client rediscovers the coordinator and retries.
      if (response === undefined) onResponse(errorCode.COORDINATOR_NOT_AVAILABLE, null);
      else onResponse(response.errorCode, response.reply as Reply | null);
    } catch (error) {
      services.fail(request, error);
    }
  };
  const place = locatePartition(services, services.topics.findByNameString(topic), partition);
  if (typeof place === 'number') {
    told({ errorCode: errorCode.NOT_COORDINATOR, reply: null });
    return undefined;
  }
  request.peer.coordinator?.called(place.owner);
  return ask(place, told);
}
