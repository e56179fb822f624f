import { assert } from '../base/assert.ts';
import type { PartitionRow, ThreadIndex, TopicRow } from '../base/brands.ts';
import { countdown } from '../base/countdown.ts';
import { limits } from '../base/limits.ts';
import { errorCode } from '../protocol/errors.ts';
import { leaderEpochError } from '../protocol/leader-epoch-error.ts';
import type { PartitionRequestFor } from './partition-questions.ts';
import type { Request } from './request.ts';
import type { BrokerServices } from './services.ts';

/** Where to find a partition that this node leads or copies, and the generation of its topic's row at the look-up. */
export interface PartitionPlace {
  readonly owner: ThreadIndex;
  readonly row: PartitionRow;
  readonly topicGeneration: number;
}

/**
 * The place of a partition, or the error code that a request for it gets. `topicRow` is -1 for an unknown topic.
 * Unless `onlyOfLeader`, a replica that this node copies will do. `currentLeaderEpoch` is the epoch that the request
 * expects; -1: none.
 */
export function placeOf(
  services: BrokerServices,
  topicRow: TopicRow,
  partition: number,
  { onlyOfLeader = true, currentLeaderEpoch = -1 } = {},
): PartitionPlace | number {
  const { topics, partitions } = services;
  const row = topicRow < 0 ? -1 : topics.partitionRow(topicRow, partition);
  if (row < 0) return errorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const isHere =
    partitions.leader(row) === services.nodeId || (!onlyOfLeader && partitions.hasReplica(row, services.nodeId));
  if (!isHere) return whyNotLed(services, row, currentLeaderEpoch);
  const owner = services.placement.shardOf(topics.nameHashOf(topicRow), partition);
  return { owner, row, topicGeneration: topics.generationOf(topicRow) };
}

/**
 * The error code for a partition that this node does not lead. If its replica here is offline, the code names the disk
 * error, even after the controller has moved the leadership. A follower tells first that the request expects another
 * epoch: if the epoch is newer, this node has yet to hear of it.
 */
export function whyNotLed(services: BrokerServices, row: PartitionRow, currentLeaderEpoch = -1): number {
  if (services.isOffline(row)) return errorCode.KAFKA_STORAGE_ERROR;
  const { partitions, nodeId } = services;
  const wrongEpoch = partitions.hasReplica(row, nodeId)
    ? leaderEpochError(currentLeaderEpoch, partitions.leaderEpoch(row))
    : 0;
  return wrongEpoch === 0 ? errorCode.NOT_LEADER_OR_FOLLOWER : wrongEpoch;
}

/** An item of a question, the shard that it goes to, and a callback for its answer. */
export interface OwnerItem<Item, Response> {
  readonly owner: ThreadIndex;
  readonly item: Item;
  /** Undefined: the shard died before it could answer. */
  onResponse(response: Response | undefined): void;
}

export interface OwnerRequest<Item, Response> {
  readonly items: readonly OwnerItem<Item, Response>[];
  ask(items: readonly Item[]): PartitionRequestFor<Response>;
  /** Called when all items have their answer. */
  done(): void;
  /** The most items in one message; a longer question takes several messages, one after the other. */
  readonly itemsPerMessage?: number;
}

/** Asks each owner for its items, all owners at once. If `answered` or `done` throws, only `request` fails. */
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
        assert(responses === undefined || responses.length === some.length, 'a shard answered another number of items');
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

/** The answer of the shard that has a machine; undefined if the shard died. */
type MachineTold = (response: { readonly errorCode: number; readonly reply: unknown } | undefined) => void;

/**
 * Lets `ask` put a question to the machine of a partition of an internal topic, if this node leads it. If `answered`
 * throws, only this request fails.
 */
export function askMachine<Reply, Asked>(
  services: BrokerServices,
  request: Request,
  topic: string,
  partition: number,
  onResponse: (errorCode: number, reply: Reply | null) => void,
  ask: (place: PartitionPlace, told: MachineTold) => Asked,
): Asked | undefined {
  const told: MachineTold = (response) => {
    try {
      // It is not known what a dead shard had recorded. The client asks again, and finds the coordinator of that time.
      if (response === undefined) onResponse(errorCode.COORDINATOR_NOT_AVAILABLE, null);
      else onResponse(response.errorCode, response.reply as Reply | null);
    } catch (error) {
      services.fail(request, error);
    }
  };
  const place = placeOf(services, services.topics.findByNameString(topic), partition);
  if (typeof place !== 'number') return ask(place, told);
  told({ errorCode: errorCode.NOT_COORDINATOR, reply: null });
  return undefined;
}
