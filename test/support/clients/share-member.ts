/** A share group member that sends raw ShareFetch and ShareAcknowledge requests, and tracks its session epoch. */
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorName } from '#engine/protocol/errors.ts';
import type { ShareAcknowledgeResponse } from '#engine/protocol/generated/share-acknowledge-response.js';
import type { PartitionData, ShareFetchResponse } from '#engine/protocol/generated/share-fetch-response.js';

export type Call = <Response>(key: number, version: number, message: object) => Promise<Response>;

/** An offset range, with either one acknowledge type for all records or one per record. */
export type Batch = readonly [first: number, last: number, ...types: number[]];
/** By partition. */
export type Batches = Readonly<Record<number, readonly Batch[]>>;

const version = 2;
const usualFetch = { maxWaitMs: 0, minBytes: 1, maxBytes: 1 << 24, maxRecords: 500, batchSize: 500 };

export class ShareMember {
  epoch = 0;
  readonly memberId: string;
  private readonly call: Call;
  private readonly groupId: string;
  private readonly topicId: string;
  private readonly partitions: readonly number[];

  constructor(call: Call, groupId: string, memberId: string, topicId: string, partitions: readonly number[] = [0]) {
    this.call = call;
    this.groupId = groupId;
    this.memberId = memberId;
    this.topicId = topicId;
    this.partitions = partitions;
  }

  /** `fields` overrides the defaults. */
  fetch(fields: object = {}, batches: Batches = {}): Promise<ShareFetchResponse> {
    const named = this.epoch === 0 ? Object.fromEntries(this.partitions.map((index) => [index, []])) : {};
    return this.send(apiKey.ShareFetch, { ...usualFetch, ...fields }, { ...named, ...batches });
  }

  acknowledge(batches: Batches, fields: object = {}): Promise<ShareAcknowledgeResponse> {
    return this.send(apiKey.ShareAcknowledge, fields, batches);
  }

  /** Fetches, and returns the records acquired in partition 0 in the format of `rangesOf`. */
  async take(fields: object = {}, ...batches: readonly Batch[]): Promise<string> {
    const { responses } = await this.fetch(fields, batches.length === 0 ? {} : { 0: batches });
    return rangesOf(responses[0]?.partitions.find(({ partitionIndex }) => partitionIndex === 0));
  }

  /** Acknowledges records in partition 0, and returns the name of the error code. */
  async settle(...batches: readonly Batch[]): Promise<string | null> {
    const isRenewAck = batches.some((batch) => batch.includes(4, 2));
    const { errorCode, responses } = await this.acknowledge({ 0: batches }, { isRenewAck });
    return errorName(errorCode || responses[0]!.partitions[0]!.errorCode);
  }

  async close(): Promise<void> {
    await this.acknowledge({}, { shareSessionEpoch: -1 });
    this.epoch = 0;
  }

  private send<Response>(key: number, fields: object, batches: Batches): Promise<Response> {
    const { groupId, memberId, topicId } = this;
    const partitions = Object.entries(batches).map(([index, some]) => ({
      partitionIndex: Number(index),
      acknowledgementBatches: some.map(([first, last, ...acknowledgeTypes]) => {
        return { firstOffset: BigInt(first), lastOffset: BigInt(last), acknowledgeTypes };
      }),
    }));
    const topics = partitions.length === 0 ? [] : [{ topicId, partitions }];
    const shareSessionEpoch = 'shareSessionEpoch' in fields ? 0 : this.epoch++;
    return this.call(key, version, { groupId, memberId, shareSessionEpoch, topics, ...fields });
  }
}

/** Formats offset ranges and delivery counts as in `0-9x1 12-12x3`, or returns the name of the partition's error. */
export function rangesOf(data: PartitionData | undefined): string {
  if (data === undefined) return '';
  if (data.errorCode !== 0) return String(errorName(data.errorCode));
  return data.acquiredRecords.map((one) => `${one.firstOffset}-${one.lastOffset}x${one.deliveryCount}`).join(' ');
}
