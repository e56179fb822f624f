import type { ThreadIndex } from '../../base/brands.ts';
import { errorCode } from '../../protocol/errors.ts';
import { acquiredCount, type ShareDelivery, type ShareFetchParams } from '../../protocol/share-calls.ts';
import { emptyBytes } from '../../protocol/types.ts';
import type { BrokerServices } from '../services.ts';
import { itemOf, releaseUndelivered } from './share-owners.ts';
import type { MemberSession, PartitionLocks, SessionPartition, SharePart, ShareRoutes } from './share-sessions.ts';

export type ShareDeliveries = Map<SessionPartition, ShareDelivery>;

const failedShardResult = {
  errorCode: errorCode.UNKNOWN_SERVER_ERROR,
  errorMessage: null,
  records: emptyBytes,
  acquired: [],
};

export function locksOf(gathered: ShareDeliveries): PartitionLocks[] {
  const locked: PartitionLocks[] = [];
  for (const [{ topicId, partition }, { acquired }] of gathered) {
    if (acquired.length > 0) locked.push({ topicId, partition, acquired });
  }
  return locked;
}

/**
 * Collects the records of one ShareFetch from the shards that own its partitions. Its limits apply to all of them
 * together, so they are first polled one at a time. If none has records, the fetch waits on all of them. The first
 * response wins, and the records in later ones are released.
 */
export class DelayedShareFetch {
  private readonly services: BrokerServices;
  private readonly session: MemberSession;
  private readonly routesId: number;
  private readonly parts: readonly SharePart[];
  private readonly done: (gathered: ShareDeliveries) => void;
  private readonly gathered: ShareDeliveries = new Map();
  /** The requests in flight. */
  private readonly inFlight: { readonly owner: ThreadIndex; readonly fetchId: number }[] = [];
  private params: ShareFetchParams;
  private isCompleted = false;

  constructor(
    services: BrokerServices,
    session: MemberSession,
    { id, placed, parts }: ShareRoutes,
    params: ShareFetchParams,
    done: (gathered: ShareDeliveries) => void,
  ) {
    this.services = services;
    this.session = session;
    this.routesId = id;
    const first = parts.findIndex(({ owner }) => owner === placed[params.firstRank ?? 0].place.owner);
    this.parts = [...parts.slice(first), ...parts.slice(0, first)];
    this.params = { ...params, minBytes: Math.ceil(params.minBytes / this.parts.length) };
    this.done = done;
  }

  begin(): void {
    this.session.stopFetch?.();
    this.session.stopFetch = () => this.finish();
    if (this.parts.length === 1) this.waitOnAllOwners();
    else this.fetchSequentially(0);
  }

  private fetchSequentially(index: number): void {
    const part = this.parts[index];
    if (part !== undefined && this.params.maxRecords > 0 && this.params.maxBytes > 0) {
      this.fetchPart(part, { ...this.params, waitMs: 0 }, () => this.fetchSequentially(index + 1));
    } else if (this.gathered.size > 0 || this.params.waitMs <= 0) this.finish();
    else this.waitOnAllOwners();
  }

  private waitOnAllOwners(): void {
    let left = this.parts.length;
    const onResponse = (): void => {
      left -= 1;
      if (left === 0 || this.gathered.size > 0 || this.params.minBytes <= 0) this.finish();
    };
    for (const part of this.parts) if (!this.isCompleted) this.fetchPart(part, this.params, onResponse);
  }

  private fetchPart(part: SharePart, params: ShareFetchParams, onResponse: () => void): void {
    const { owner, placed } = part;
    const { shares, shard, shards } = this.services;
    const { groupId, memberId } = this.session;
    const asked = { owner, fetchId: shares.sessions.nextFetchId(shard, shards) };
    const items = part.isKnownToOwner ? null : placed.map((each) => ({ ...itemOf(each), rank: each.rank }));
    part.isKnownToOwner = true;
    this.inFlight.push(asked);
    shares.ask(
      owner,
      {
        kind: 'share',
        step: 'fetch',
        fetchId: asked.fetchId,
        groupId,
        memberId,
        routesId: this.routesId,
        items,
        params,
      },
      (response) => {
        this.inFlight.splice(this.inFlight.indexOf(asked), 1);
        if (response === 'unknownRoutes') {
          part.isKnownToOwner = false;
          if (!this.isCompleted) this.fetchPart(part, params, onResponse);
          return;
        }
        const deliveries = response ?? placed.map((_, index) => ({ ...failedShardResult, index }));
        const into = this.isCompleted ? new Map() : this.gathered;
        for (const delivery of deliveries) into.set(placed[delivery.index]!.about, delivery);
        if (this.isCompleted) {
          releaseUndelivered(this.services, this.session, locksOf(into));
          return;
        }
        for (const delivery of deliveries) this.subtract(delivery);
        onResponse();
      },
    );
  }

  private subtract({ acquired, records }: ShareDelivery): void {
    if (acquired.length === 0) return;
    const maxRecords = this.params.maxRecords - acquiredCount(acquired);
    const maxBytes = this.params.maxBytes - records.length;
    this.params = { ...this.params, maxRecords, maxBytes, minBytes: 1, takesOneBatch: false };
  }

  private finish(): void {
    if (this.isCompleted) return;
    this.isCompleted = true;
    this.session.stopFetch = undefined;
    for (const { owner, fetchId } of [...this.inFlight]) {
      this.services.shares.ask(owner, { kind: 'share', step: 'stop', fetchId }, () => {});
    }
    this.done(this.gathered);
  }
}
