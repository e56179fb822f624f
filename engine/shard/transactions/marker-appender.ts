import type { PartitionRow } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { Checksum } from '../../base/codec.ts';
import { countdown } from '../../base/countdown.ts';
import type { MarkerItem } from '../../broker/transaction-requests.ts';
import { BatchBuilder } from '../../protocol/records/batch-builder.ts';
import { controlRecordType, endTxnMarkerValue } from '../../protocol/records/control-records.ts';
import { Append, type AppendSink } from '../../replica/append.ts';
import type { ShardReplicas } from '../../replica/shard-replicas.ts';

export interface MarkerAppenderOptions {
  readonly replicas: ShardReplicas;
  readonly clock: Clock;
  readonly checksum: Checksum;
  readonly sharedMs: () => number;
  /** A transaction marker is committed in a partition: the transaction's offsets now take effect, or are discarded. */
  ended(row: PartitionRow, producerId: bigint, isCommit: boolean): void;
}

/** Writes transaction markers to partitions that this shard owns. */
export class MarkerAppender {
  private readonly options: MarkerAppenderOptions;

  constructor(options: MarkerAppenderOptions) {
    this.options = options;
  }

  /** Responds with one error code for each marker, when all are committed or rejected. */
  write(items: readonly MarkerItem[], respond: (codes: readonly number[]) => void): void {
    const codes: number[] = new Array(items.length).fill(0);
    const oneDone = countdown(items.length, () => respond(codes));
    const completed = (index: number, code: number): void => {
      codes[index] = code;
      const { row, producerId, isCommit } = items[index]!;
      if (code === 0) this.options.ended(row, producerId, isCommit);
      oneDone();
    };
    const sink: AppendSink = { written: () => {}, completed };
    items.forEach((item, index) => {
      const batch = this.batchOf(item);
      const append = new Append(batch, 0, batch.length, -1, sink, index);
      append.origin = 'coordinator';
      append.transactionVersion = item.transactionVersion;
      append.verifiedAtMs = this.options.sharedMs();
      this.options.replicas.append(item.row, item.topicGeneration, append);
    });
  }

  private batchOf({ producerId, producerEpoch, isCommit, coordinatorEpoch }: MarkerItem): Uint8Array {
    const { clock, checksum } = this.options;
    const type = isCommit ? controlRecordType.commit : controlRecordType.abort;
    return new BatchBuilder({ producerId, producerEpoch, isTransactional: true, isControl: true })
      .appendControl(clock.wallMs(), type, endTxnMarkerValue(coordinatorEpoch))
      .build(checksum);
  }
}
