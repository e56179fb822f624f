import type { ThreadIndex } from '../../base/brands.ts';
import type { Clock } from '../../base/clock.ts';
import type { Checksum } from '../../base/codec.ts';
import { smallBuffer } from '../../base/small-buffer.ts';
import { ProduceCall } from '../../broker/ports.ts';
import type { MarkerItem } from '../../broker/transaction-requests.ts';
import { markerKind, produceEntry, produceEntryWords } from '../../protocol/produce-entry.ts';
import { BatchBuilder } from '../../protocol/records/batch-builder.ts';
import { controlRecordType, endTxnMarkerValue } from '../../protocol/records/control-records.ts';
import { emptyBytes } from '../../protocol/types.ts';

interface BatchTools {
  readonly clock: Clock;
  readonly checksum: Checksum;
}

/** Markers travel to their owner as the batches of a Produce request do, so no thread encodes a message for them. */
export class MarkerCall extends ProduceCall {
  private readonly codes: number[];
  private readonly respond: (codes: readonly number[]) => void;

  /** `items` must not be empty. `respond` gets one error code for each, when all are committed or rejected. */
  constructor(owner: ThreadIndex, items: readonly MarkerItem[], tools: BatchTools, respond: MarkerCall['respond']) {
    super(emptyBytes, -1, -1, 0);
    this.codes = items.map(() => 0);
    this.respond = respond;
    let batch = markerBatch(items[0], tools);
    // All markers have the same size. Each needs its own bytes, because its offset is assigned in place.
    this.bytes = smallBuffer(items.length * batch.length);
    items.forEach((item, index) => {
      if (index > 0 && !isSameMarker(item, items[index - 1])) batch = markerBatch(item, tools);
      this.bytes.set(batch, index * batch.length);
      this.add(owner, item.row, item.topicGeneration, index * batch.length, batch.length);
      this.verified(index, 0, item.transactionVersion, 0);
      this.words[index * produceEntryWords + produceEntry.marker] = item.isCommit
        ? markerKind.commit
        : markerKind.abort;
    });
  }

  protected batchCompleted(index: number, code: number): void {
    this.codes[index] = code;
  }

  protected allWritten(): void {
    this.bytes = emptyBytes;
  }

  protected allCompleted(): void {
    this.respond(this.codes);
  }
}

export function markerBatch(item: MarkerItem, { clock, checksum }: BatchTools): Uint8Array {
  const { producerId, producerEpoch, isCommit, coordinatorEpoch } = item;
  const type = isCommit ? controlRecordType.commit : controlRecordType.abort;
  return new BatchBuilder({ producerId, producerEpoch, isTransactional: true, isControl: true })
    .appendControl(clock.wallMs(), type, endTxnMarkerValue(coordinatorEpoch))
    .build(checksum);
}

function isSameMarker(one: MarkerItem, other: MarkerItem): boolean {
  const isSameProducer = one.producerId === other.producerId && one.producerEpoch === other.producerEpoch;
  return isSameProducer && one.isCommit === other.isCommit && one.coordinatorEpoch === other.coordinatorEpoch;
}
