import { throwIfError } from '#client/errors.ts';
import { batchCrc, batchLastOffset } from '#engine/protocol/records/batch-view.ts';
import { BatchWalk } from '#engine/protocol/records/split-batches.ts';
import type { FetchedReplica } from '../../kit/fetch-replicas.ts';

/** The replicas of a partition returned different offsets, so the comparison cannot continue. */
export class OffsetMismatch extends Error {
  override readonly name = 'OffsetMismatch';
}

/** A partition whose replicas are compared, batch by batch, up to their high watermarks. */
export class PartitionReplicas {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly replicas: readonly number[];
  /** The replicas have been compared up to this offset. */
  offset: number;
  /** The distance from `offset` to the end of the partition. */
  lag = 0;

  constructor(place: Pick<PartitionReplicas, 'topic' | 'topicId' | 'partition' | 'replicas' | 'offset'>) {
    this.topic = place.topic;
    this.topicId = place.topicId;
    this.partition = place.partition;
    this.replicas = place.replicas;
    this.offset = place.offset;
  }

  get name(): string {
    return `${this.topic}-${this.partition}`;
  }

  /**
   * Advances `offset` past the batches that all replicas have, and returns those that differ. Compares nothing unless
   * every replica responded. Throws OffsetMismatch or KafkaError.
   */
  compare(responses: readonly FetchedReplica[]): string[] {
    for (const { replica, errorCode } of responses) {
      throwIfError(errorCode, `replica ${replica} of partition ${this.name} at offset ${this.offset}`);
    }
    const [first, ...others] = responses;
    if (first === undefined) return [];
    const differences: string[] = [];
    if (responses.length === this.replicas.length) {
      const walk = new BatchWalk(first.records);
      const otherWalks = others.map((other) => ({ other, walk: new BatchWalk(other.records) }));
      while (isCommitted(walk, first) && otherWalks.every(({ other, walk: each }) => isCommitted(each, other))) {
        const last = batchLastOffset(first.records, walk.at);
        const crc = batchCrc(first.records, walk.at);
        for (const { other, walk: each } of otherWalks) {
          const otherLast = batchLastOffset(other.records, each.at);
          if (otherLast !== last) {
            throw new OffsetMismatch(
              `partition ${this.name}: replica ${first.replica}'s offset ${last} doesn't match replica ${other.replica}'s offset ${otherLast}`,
            );
          }
          const otherCrc = batchCrc(other.records, each.at);
          if (otherCrc === crc) continue;
          differences.push(
            `partition ${this.name} has unmatched checksum at offset ${last}; replica ${first.replica}'s checksum ${crc}; replica ${other.replica}'s checksum ${otherCrc}`,
          );
        }
        this.offset = last + 1;
      }
    }
    this.lag = Math.max(...responses.map(({ highWatermark }) => highWatermark)) - this.offset;
    return differences;
  }
}

/** Advances to the next batch, and returns whether it is below the replica's high watermark. */
function isCommitted(walk: BatchWalk, { records, highWatermark }: FetchedReplica): boolean {
  return walk.next() && batchLastOffset(records, walk.at) < highWatermark;
}
