import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { remoteMetadataTopic as topic } from '#engine/remote/metadata-records.ts';
import type { MetadataTopic, MetadataTopicRecord, MetadataTopicShape } from '#engine/remote/metadata-topic.ts';
import { type Client, connect } from './client.ts';
import { KafkaError, throwIfError } from './errors.ts';
import type { Producer } from './producer.ts';
import { quorumRequest } from './quorum.ts';
import type { RecordReader } from './reader.ts';
import { remoteMetadataPartitions } from './remote-metadata.ts';
import type { ConnectSettings } from './settings.ts';

const readWaitMs = 5000;
const recordsAtOnce = 5000;

/** A broker's client for `__remote_log_metadata`. It connects on first use. */
export class MetadataTopicClient implements MetadataTopic {
  private readonly settings: ConnectSettings;
  private connecting: Promise<Client> | undefined;
  private producer: Producer | undefined;
  private reader: RecordReader | undefined;

  constructor(settings: ConnectSettings) {
    this.settings = settings;
  }

  async partitionCount(): Promise<number> {
    return remoteMetadataPartitions(await this.client());
  }

  async create({ partitionCount: partitions, replicationFactor, configs }: MetadataTopicShape): Promise<void> {
    try {
      await (await this.client()).admin.createTopic({ name: topic, partitions, replicationFactor, configs });
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== errorCode.TOPIC_ALREADY_EXISTS) throw error;
    }
  }

  async offsets(partitions: readonly number[], at: 'earliest' | 'latest'): Promise<number[]> {
    const found = await (await this.client()).admin.offsets(partitions.map((partition) => ({ topic, partition, at })));
    const byPartition = new Map(found.map(({ partition, offset }) => [partition, offset]));
    return partitions.map((partition) => byPartition.get(partition)!);
  }

  /** The reader is reused until it fails, since its positions match the caller's until then. */
  async read(positions: readonly number[]): Promise<readonly MetadataTopicRecord[]> {
    const partitions = positions.map((from, partition) => ({ topic, partition, from }));
    const reader = this.reader ?? (await this.client()).reader({ partitions, outOfRange: null, maxBytes: 4 << 20 });
    this.reader = reader;
    try {
      return await reader.read({ maxWaitMs: readWaitMs, maxRecords: recordsAtOnce });
    } catch (error) {
      this.reader = undefined;
      await reader.close();
      throw error;
    }
  }

  async append(partition: number, values: readonly Uint8Array[]): Promise<number> {
    const client = await this.client();
    const producer = (this.producer ??= client.producer());
    const deliveries = await Promise.all(values.map((value) => producer.send({ topic, partition, value })));
    const { offset } = deliveries.at(-1)!;
    return offset >= 0 ? offset : (await this.offsets([partition], 'latest'))[0]! - 1;
  }

  async deleteBefore(partition: number, offset: number): Promise<void> {
    await (await this.client()).admin.deleteRecords([{ topic, partition, offset }]);
  }

  async committedImageOffset(): Promise<number> {
    const response = await (await this.client()).call(apiKey.DescribeQuorum, quorumRequest);
    throwIfError(response.errorCode, 'DescribeQuorum', response.errorMessage);
    const { errorCode: code, errorMessage, highWatermark } = response.topics[0]!.partitions[0]!;
    // A controller that was just elected does not know its high watermark yet.
    throwIfError(highWatermark < 0n && code === 0 ? errorCode.NOT_CONTROLLER : code, 'DescribeQuorum', errorMessage);
    return Number(highWatermark) - 1;
  }

  private client(): Promise<Client> {
    this.connecting ??= connect(this.settings).catch((error) => {
      this.connecting = undefined;
      throw error;
    });
    return this.connecting;
  }
}
