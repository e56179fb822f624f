import type { PartitionRow } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { Checksum } from '../../base/codec.ts';
import { countdown } from '../../base/countdown.ts';
import type { MarkerItem } from '../../broker/transaction-requests.ts';
import { batchProducerId } from '../../protocol/records/batch-view.ts';
import { Append, type AppendSink } from '../../replica/appending/append.ts';
import type { ShardReplicas } from '../../replica/manager/shard-replicas.ts';
import { markerBatch } from './marker-call.ts';

export interface MarkerAppenderOptions {
  readonly replicas: ShardReplicas;
  readonly clock: Clock;
  readonly checksum: Checksum;
  readonly sharedMs: () => number;
  /** A transaction marker is committed in a partition: the transaction's offsets now take effect, or are discarded. */
  ended(row: PartitionRow, producerId: bigint, isCommit: boolean): void;
}

/** Appends transaction markers to partitions that this shard owns. */
export class MarkerAppender {
  private readonly options: MarkerAppenderOptions;

  constructor(options: MarkerAppenderOptions) {
    this.options = options;
  }

  /** Appends at once, and responds with one error code for each marker when all are committed or rejected. */
  write(items: readonly MarkerItem[], respond: (codes: readonly number[]) => void): void {
    const codes: number[] = new Array(items.length).fill(0);
    const oneDone = countdown(items.length, () => respond(codes));
    const completed = (index: number, code: number): void => {
      codes[index] = code;
      oneDone();
    };
    const sink: AppendSink = { written: () => {}, completed };
    items.forEach((item, index) => {
      const batch = markerBatch(item, this.options);
      const marker = new Append(batch, 0, batch.length, -1, sink, index);
      marker.transactionVersion = item.transactionVersion;
      this.append(item.row, item.topicGeneration, marker, item.isCommit);
    });
  }

  /** A marker waits for the replicas without a timeout. */
  append(row: PartitionRow, topicGeneration: number, marker: Append, isCommit: boolean): void {
    const { replicas, sharedMs, ended } = this.options;
    const { bytes, from, length, sink, tag } = marker;
    const producerId = batchProducerId(bytes, from);
    const ending: AppendSink = {
      written: (_tag, baseOffset, timeMs) => sink.written(tag, baseOffset, timeMs),
      completed: (_tag, code, baseOffset, timeMs, detail, wasWritten) => {
        if (code === 0) ended(row, producerId, isCommit);
        sink.completed(tag, code, baseOffset, timeMs, detail, wasWritten);
      },
    };
    const append = new Append(bytes, from, length, -1, ending, tag);
    append.origin = 'coordinator';
    append.transactionVersion = marker.transactionVersion;
    append.verifiedAtMs = sharedMs();
    replicas.append(row, topicGeneration, append);
  }
}
