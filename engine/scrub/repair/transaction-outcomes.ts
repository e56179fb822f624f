import { promised } from '../../base/promised.ts';
import type { PartitionLog } from '../../log/partition-log.ts';
import type { AbortedTransaction } from '../../log/producers/aborted-transaction.ts';
import { readEndTransactionMarker } from '../../log/producers/control-record.ts';
import { type ProducerKey, readProducerKey } from '../../log/producers/producer-key.ts';
import type { OffsetSpan } from '../../log/segments/corrupt-ranges.ts';
import { batchLayout } from '../../protocol/batch-layout.ts';
import * as view from '../../protocol/records/batch-view.ts';

/**
 * Whether the transactions that overlap `ranges` keep their outcomes if the log consists of `batches`. A transaction
 * that loses its marker shares the outcome of its producer's next one, or never ends. The transaction index and the
 * producer state still know the real outcome.
 */
export async function keepsOutcomes(
  log: PartitionLog,
  batches: AsyncIterable<Uint8Array>,
  ranges: readonly OffsetSpan[],
): Promise<boolean> {
  const ongoing = new Map(log.producers.openTransactions.map((each) => [each.producerId, each.firstOffset]));
  const endOffset = Math.max(...ranges.map(({ nextOffset }) => nextOffset));
  const open = new Map<ProducerKey, number>();
  for await (const batch of batches) {
    const offset = view.batchBaseOffset(batch, 0);
    if (offset >= endOffset && open.size === 0) break;
    if (offset < log.logStartOffset || !view.batchIsTransactional(batch, 0)) continue;
    if (view.batchRecordCount(batch, 0) === 0) continue;
    const producerId = readProducerKey(batch, batchLayout.producerId);
    const first = open.get(producerId);
    if (!view.batchIsControl(batch, 0)) {
      if (first === undefined && offset < endOffset) open.set(producerId, offset);
      continue;
    }
    open.delete(producerId);
    if (first === undefined || !ranges.some((range) => first < range.nextOffset && range.firstOffset <= offset))
      continue;
    if (readEndTransactionMarker(batch, 0)?.isAbort !== (await isAborted(log, producerId, first))) return false;
  }
  return [...open].every(([producerId, first]) => (ongoing.get(producerId) ?? Number.POSITIVE_INFINITY) <= first);
}

async function isAborted(log: PartitionLog, producerId: ProducerKey, offset: number): Promise<boolean> {
  const aborted = await promised<AbortedTransaction[]>((done) =>
    log.lookup.abortedTransactions(offset, offset + 1, done),
  );
  return aborted.some(
    (each) => each.producerId === producerId && each.firstOffset <= offset && offset < each.lastOffset,
  );
}
