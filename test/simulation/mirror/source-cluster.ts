/** The model of a mirror's source: two brokers that serve one topic, with fetch sessions. */
import { NoResponse } from '#client/errors.ts';
import { zeroUuid } from '#engine/base/brands.ts';
import type { Clock } from '#engine/base/clock.ts';
import { pause } from '#engine/base/pause.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { FetchRequest } from '#engine/protocol/generated/fetch-request.js';
import type { ListOffsetsRequest } from '#engine/protocol/generated/list-offsets-request.js';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { OffsetForLeaderEpochRequest } from '#engine/protocol/generated/offset-for-leader-epoch-request.js';
import { leaderEpochError } from '#engine/protocol/leader-epoch-error.ts';
import { randomUuid } from '#engine/protocol/uuid.ts';
import type { MirrorSource, SourceConnection } from '#features/mirror/fetch/clusters.ts';
import type { SeededRandom } from '../../support/samples/seeded-random.ts';
import { SourceLog } from './source-log.ts';

export const mirroredTopic = 'mirrored';
export const sourceClusterId = 'TheSource';
const pollMs = 40;

export interface SourceTopic {
  /** Zero if the source has no topic IDs. */
  readonly id: string;
  readonly logs: readonly SourceLog[];
}

interface RequestedPartition {
  readonly topicId: string;
  readonly currentLeaderEpoch: number;
  readonly fetchOffset: number;
  /** The offsets of the last response. */
  told?: string;
}

export class SourceCluster {
  readonly hasIds: boolean;
  topic: SourceTopic;
  isReachable = true;
  /** Incrementing this breaks all existing connections. */
  generation = 0;
  readonly #random: SeededRandom;

  constructor(random: SeededRandom, partitionCount: number, hasIds: boolean) {
    this.#random = random;
    this.hasIds = hasIds;
    this.topic = this.#newTopic(partitionCount);
  }

  /** A broker without topic IDs fails its delayed fetches with a missing topic, modelled here as a disconnect. */
  recreate(): void {
    this.topic = this.#newTopic(this.topic.logs.length);
    if (!this.hasIds) this.generation += 1;
  }

  /** The source as a process with this clock sees it. */
  seenBy(clock: Clock): MirrorSource {
    return {
      readMetadata: () => this.#exchange(clock, this.generation, () => this.#metadata()),
      connect: (node) => this.#connect(clock, node),
    };
  }

  #newTopic(partitionCount: number): SourceTopic {
    const id = this.hasIds ? randomUuid(this.#random) : zeroUuid;
    return { id, logs: Array.from({ length: partitionCount }, () => new SourceLog()) };
  }

  async #exchange<T>(clock: Clock, generation: number, respond: () => T | Promise<T>): Promise<T> {
    const travel = async (): Promise<void> => {
      await pause(clock, this.#random.below(20));
      if (!this.isReachable || generation !== this.generation)
        throw new NoResponse('disconnected', 'the source is away');
    };
    await travel();
    const response = await respond();
    await travel();
    return response;
  }

  #metadata(): MetadataResponse {
    const partitions = this.topic.logs.map(({ leader, leaderEpoch }, partitionIndex) => ({
      partitionIndex,
      leaderId: leader,
      leaderEpoch,
    }));
    const topics = [{ errorCode: 0, name: mirroredTopic, topicId: this.topic.id, partitions }];
    return { clusterId: sourceClusterId, brokers: [{}, {}], topics } as unknown as MetadataResponse;
  }

  #connect(clock: Clock, node: number): SourceConnection {
    const { generation } = this;
    const session = new Map<number, RequestedPartition>();
    const respond = (key: number, request: object): object => {
      if (key === apiKey.ListOffsets) return this.#listOffsets(node, request as ListOffsetsRequest);
      if (key === apiKey.OffsetForLeaderEpoch) return this.#epochEnds(node, request as OffsetForLeaderEpochRequest);
      return this.#fetch(clock, node, session, request as FetchRequest);
    };
    return {
      versionOf: () => this.#exchange(clock, generation, () => (this.hasIds ? 17 : 10)),
      call: (key, request) => this.#exchange(clock, generation, () => respond(key, request) as never),
      close: () => {},
    };
  }

  #errorOf(node: number, partition: number, currentLeaderEpoch: number): number {
    const { leader, leaderEpoch } = this.topic.logs[partition];
    return leader === node ? leaderEpochError(currentLeaderEpoch, leaderEpoch) : errorCode.NOT_LEADER_OR_FOLLOWER;
  }

  #listOffsets(node: number, { topics: [{ name, partitions }] }: ListOffsetsRequest): object {
    const results = partitions.map(({ partitionIndex, currentLeaderEpoch, timestamp }) => {
      const { startOffset, endOffset } = this.topic.logs[partitionIndex];
      const offset = BigInt(timestamp === -2n ? startOffset : endOffset);
      return { partitionIndex, errorCode: this.#errorOf(node, partitionIndex, currentLeaderEpoch), offset };
    });
    return { topics: [{ name, partitions: results }] };
  }

  #epochEnds(node: number, { topics: [{ topic, partitions }] }: OffsetForLeaderEpochRequest): object {
    const results = partitions.map(({ partition, currentLeaderEpoch, leaderEpoch }) => {
      const log = this.topic.logs[partition];
      const { epoch, endOffset } = log.epochs.endOffsetFor(leaderEpoch, log.endOffset);
      return {
        partition,
        errorCode: this.#errorOf(node, partition, currentLeaderEpoch),
        leaderEpoch: epoch,
        endOffset: BigInt(endOffset),
      };
    });
    return { topics: [{ topic, partitions: results }] };
  }

  async #fetch(
    clock: Clock,
    node: number,
    ofConnection: Map<number, RequestedPartition>,
    request: FetchRequest,
  ): Promise<object> {
    const { sessionEpoch = -1, forgottenTopicsData = [] } = request;
    const session = sessionEpoch < 0 ? new Map<number, RequestedPartition>() : ofConnection;
    const nothing = { errorCode: 0, throttleTimeMs: 0, sessionId: sessionEpoch < 0 ? 0 : 1, responses: [] };
    if (sessionEpoch > 0 && this.#random.oneIn(50))
      return { ...nothing, errorCode: errorCode.FETCH_SESSION_ID_NOT_FOUND };
    if (sessionEpoch === 0) session.clear();
    for (const { topicId = zeroUuid, partitions } of request.topics) {
      for (const { partition, currentLeaderEpoch, fetchOffset } of partitions) {
        session.set(partition, {
          ...session.get(partition),
          topicId,
          currentLeaderEpoch,
          fetchOffset: Number(fetchOffset),
        });
      }
    }
    for (const partition of forgottenTopicsData.flatMap(({ partitions }) => partitions)) session.delete(partition);
    const { generation } = this;
    const read = () =>
      Array.from(session, ([partition, asked]) => this.#read(node, partition, asked, request.maxBytes));
    const isIdle = (): boolean =>
      generation === this.generation && read().every((each) => each.errorCode === 0 && each.records.length === 0);
    for (let waitedMs = 0; waitedMs < request.maxWaitMs && isIdle(); waitedMs += pollMs) await pause(clock, pollMs);
    const responses = read().flatMap((data) => {
      const asked = session.get(data.partitionIndex)!;
      const told = `${data.logStartOffset} ${data.highWatermark}`;
      const isNews = data.errorCode !== 0 || data.records.length > 0 || told !== asked.told;
      asked.told = told;
      return isNews ? { topic: mirroredTopic, topicId: asked.topicId, partitions: [data] } : [];
    });
    return { ...nothing, responses };
  }

  /** The records may end with a partial batch. */
  #read(
    node: number,
    partitionIndex: number,
    { topicId, currentLeaderEpoch, fetchOffset }: RequestedPartition,
    maxBytes: number,
  ) {
    const { startOffset, endOffset, batches } = this.topic.logs[partitionIndex];
    let code = this.#errorOf(node, partitionIndex, currentLeaderEpoch);
    if (topicId !== zeroUuid && topicId !== this.topic.id) code = errorCode.UNKNOWN_TOPIC_ID;
    if (fetchOffset < startOffset || fetchOffset > endOffset) code ||= errorCode.OFFSET_OUT_OF_RANGE;
    const parts = code === 0 ? batches.filter((batch) => batch.endOffset > fetchOffset).map(({ bytes }) => bytes) : [];
    const records = Buffer.concat(parts).subarray(0, Math.max(parts[0]?.length ?? 0, Math.min(maxBytes, 700)));
    return {
      partitionIndex,
      errorCode: code,
      highWatermark: BigInt(endOffset),
      logStartOffset: BigInt(startOffset),
      records,
    };
  }
}
