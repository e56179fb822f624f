import type { ThreadIndex } from '../../base/brands.ts';
import { countdown } from '../../base/countdown.ts';
import { locatePartition } from '../ask-owners.ts';
import type { HandlerOf } from '../handler.ts';
import type { MarkerItem } from '../transaction-requests.ts';

/**
 * WriteTxnMarkers, versions 1 and 2: a coordinator ends transactions in partitions that this broker leads. The response
 * is sent when the markers are committed. `kafka-transactions.sh abort` sends it, too.
 */
interface RoutedMarker {
  readonly owner: ThreadIndex;
  readonly item: MarkerItem;
  onResponse(code: number): void;
}

export const handleWriteTxnMarkers: HandlerOf<'WriteTxnMarkers'> = (request, _context, services, respond) => {
  const all: RoutedMarker[] = [];
  const markers = request.markers.map((marker) => ({
    producerId: marker.producerId,
    topics: marker.topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => {
        const result = { partitionIndex, errorCode: 0 };
        const place = locatePartition(services, services.topics.findByNameString(name), partitionIndex);
        if (typeof place === 'number') {
          result.errorCode = place;
          return result;
        }
        const { owner, row, topicGeneration } = place;
        const item: MarkerItem = {
          row,
          topicGeneration,
          producerId: marker.producerId,
          producerEpoch: marker.producerEpoch,
          isCommit: marker.transactionResult,
          coordinatorEpoch: marker.coordinatorEpoch,
          transactionVersion: marker.transactionVersion,
        };
        const onResponse = (code: number): void => {
          result.errorCode = code;
        };
        all.push({ owner, item, onResponse });
        return result;
      }),
    })),
  }));
  const byOwner = Map.groupBy(all, ({ owner }) => owner);
  const one = countdown(byOwner.size, () => respond({ markers }));
  for (const [owner, placed] of byOwner) {
    const items = placed.map(({ item }) => item);
    services.writeMarkers(owner, items, (codes) => {
      for (const [index, { onResponse }] of placed.entries()) onResponse(codes[index]);
      one();
    });
  }
};
