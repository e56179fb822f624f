import type { ThreadIndex } from '../../base/brands.ts';
import { countdown } from '../../base/countdown.ts';
import { errorCode } from '../../protocol/errors.ts';
import type { ShareItem, SharePartitionRequest, ShareResponses } from '../../protocol/share-calls.ts';
import type { Access } from '../../security/access.ts';
import type { AclOperation } from '../../security/acl-codes.ts';
import { locatePartition, type PartitionLocation } from '../ask-owners.ts';
import type { BrokerServices } from '../services.ts';
import type { MemberSession, PartitionById, PartitionLocks } from './share-sessions.ts';

/** Returns a partition's location, or the error code for a share request to it. */
export function locateSharePartition(
  services: BrokerServices,
  { topicId, partition }: PartitionById,
  access?: Access,
  operation: AclOperation = 'Read',
): PartitionLocation | number {
  const { topics } = services;
  const topicRow = topics.findByIdUuid(topicId);
  if (topicRow < 0) return errorCode.UNKNOWN_TOPIC_ID;
  const isRefused = access?.isFree === false && !access.allows(operation, 'Topic', topics.nameOf(topicRow));
  return isRefused ? errorCode.TOPIC_AUTHORIZATION_FAILED : locatePartition(services, topicRow, partition);
}

/** An item for one partition that this node leads. */
export interface Located<About> {
  readonly place: PartitionLocation;
  readonly about: About;
}

export function byOwner<Item extends Located<unknown>>(all: readonly Item[]): Map<ThreadIndex, Item[]> {
  return Map.groupBy(all, ({ place }) => place.owner);
}

export function itemOf({ place }: Located<unknown>): ShareItem {
  return { row: place.row, topicGeneration: place.topicGeneration };
}

/** The requests that have one result for each partition. */
type ShareItemsRequest = Extract<SharePartitionRequest, { items: readonly unknown[] }>;

/** Asks all owners at once. `onResponse` gets undefined for the partitions of a shard that died. */
export function askShareOwners<About, Request extends ShareItemsRequest>(
  { shares }: BrokerServices,
  all: readonly Located<About>[],
  request: (some: readonly Located<About>[]) => Request,
  onResponse: (about: About, response: ShareResponses[Request['step']][number] | undefined) => void,
  done: () => void,
): void {
  const owners = [...byOwner(all)];
  const oneDone = countdown(owners.length, done);
  for (const [owner, some] of owners) {
    shares.ask(owner, request(some), (responses) => {
      for (const [index, { about }] of some.entries()) onResponse(about, responses?.[index]);
      oneDone();
    });
  }
}

/** Partitions that this node no longer leads have no locks here. */
function locateLedPartitions<About extends PartitionById>(
  services: BrokerServices,
  all: Iterable<About>,
): Located<About>[] {
  return [...all].flatMap((about) => {
    const place = locateSharePartition(services, about);
    return typeof place === 'number' ? [] : [{ place, about }];
  });
}

/** The result is ignored: if a release fails, the leader retries it or has lost its locks anyway. */
const ignoreResult = (): void => {};

/** Releases records that never reached their member. */
export function releaseUndelivered(
  services: BrokerServices,
  { groupId, memberId }: MemberSession,
  locked: readonly PartitionLocks[],
): void {
  const request = (some: readonly Located<PartitionLocks>[]): ShareItemsRequest => {
    const items = some.map((one) => ({ ...itemOf(one), acquired: one.about.acquired }));
    return { kind: 'share', step: 'giveBack', groupId, memberId, items };
  };
  askShareOwners(services, locateLedPartitions(services, locked), request, ignoreResult, ignoreResult);
}

/** Ends a session and releases its member's records. Calls `done` once the release is persisted. */
export function endSession(services: BrokerServices, session: MemberSession, done = ignoreResult): void {
  const { groupId, memberId, partitions, isOver } = session;
  services.shares.sessions.remove(session);
  // The locks of a replaced session belong to its successor.
  const led = isOver ? [] : locateLedPartitions(services, partitions.values());
  const request = (some: readonly Located<unknown>[]): ShareItemsRequest => {
    return { kind: 'share', step: 'leave', groupId, memberId, items: some.map(itemOf) };
  };
  askShareOwners(services, led, request, ignoreResult, done);
}
