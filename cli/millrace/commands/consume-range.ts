/** What `millrace consume` does when a position is outside the log. Its reader has no reset policy. */
import type { Writable } from 'node:stream';
import { isError, partitionName } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { KnownTopic, TopicPartition } from '#client/cluster.ts';
import { KafkaError } from '#client/errors.ts';
import type { ConsumerRecord } from '#client/read-records.ts';
import type { PollOptions, RecordReader } from '#client/reader.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { CommandError } from '#features/common/command-error.ts';

/** By partition. Those that cannot be read are left out. */
type KnownOffsets = ReadonlyMap<number, number>;

export class RangeGuard {
  private readonly client: Client;
  private readonly reader: RecordReader;
  private readonly ends: KnownOffsets | null;
  private readonly stderr: Writable;
  private firstStarts: Promise<KnownOffsets> = Promise.resolve(new Map());

  /** @param ends where the command stops, or null if it follows the log. */
  constructor(client: Client, reader: RecordReader, ends: KnownOffsets | null, stderr: Writable) {
    this.client = client;
    this.reader = reader;
    this.ends = ends;
    this.stderr = stderr;
  }

  /** Records that were deleted before this call are no omission, although a given offset may name them. */
  allowEarlierStart({ name: topic, partitions }: KnownTopic): void {
    // An offline partition must not delay the others, so only a read that needs the result awaits it, or its error.
    this.firstStarts = this.offsets(
      partitions.map(({ partition }) => ({ topic, partition })),
      'earliest',
    );
    this.firstStarts.catch(() => undefined);
  }

  /** Throws CommandError if records that were to be printed have been deleted. */
  async read(options: PollOptions): Promise<ConsumerRecord[]> {
    try {
      return await this.reader.read(options);
    } catch (error) {
      const isOutOfRange = error instanceof KafkaError && error.code === errorCode.OFFSET_OUT_OF_RANGE;
      if (isOutOfRange && (await this.seekIntoRange())) return [];
      throw error;
    }
  }

  /** Returns whether any position has changed. */
  private async seekIntoRange(): Promise<boolean> {
    const { positions } = this.reader;
    const [firstStarts, starts, ends] = await Promise.all([
      this.firstStarts,
      this.offsets(positions, 'earliest'),
      this.offsets(positions, 'latest'),
    ]);
    let hasMoved = false;
    for (const position of positions) {
      const { partition, offset } = position;
      const [start, end] = [starts.get(partition) ?? offset, ends.get(partition) ?? offset];
      if (start <= offset && offset <= end) continue;
      const name = partitionName(position);
      const firstStart = firstStarts.get(partition) ?? 0;
      const isDue = this.ends === null ? offset < start : offset < (this.ends.get(partition) ?? 0);
      if (offset < firstStart) {
        this.stderr.write(`${name} no longer has offset ${offset}; reading from its earliest offset, ${firstStart}\n`);
        this.reader.seek(position, firstStart);
      } else if (isDue) {
        throw new CommandError(
          `the output is incomplete: records of ${name} from offset ${offset} on were deleted before they were read`,
        );
      } else this.reader.seek(position, offset < start ? start : 'latest');
      hasMoved = true;
    }
    return hasMoved;
  }

  private async offsets(partitions: readonly TopicPartition[], at: 'earliest' | 'latest'): Promise<KnownOffsets> {
    const found = await this.client.admin.tryOffsets(partitions.map((each) => ({ ...each, at })));
    return new Map(found.flatMap((each) => (isError(each) ? [] : [[each.partition, each.offset]])));
  }
}
