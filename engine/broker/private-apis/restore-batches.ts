import { errorCode } from '../../protocol/errors.ts';
import type { RestoreBatchesResponse } from '../../protocol/generated/write-txn-markers-response.js';
import { restoreError } from '../../protocol/restore-error.ts';
import { askOwners, locatePartition } from '../ask-owners.ts';
import type { HandlerOf } from '../handler.ts';
import type { RestoreItem } from '../partition-requests.ts';

/** RestoreBatches: appends batches from a backup to a partition that this broker leads (docs/decisions/0047). */
export const handleRestoreBatches: HandlerOf<'WriteTxnMarkers'> = (request, context, services, respond) => {
  const step = request.restoreBatches!;
  const place = locatePartition(services, services.topics.findByNameString(step.topic), step.partition);
  if (typeof place === 'number') {
    respond({ restoreResult: restoreError(place) });
    return;
  }
  const { owner, row, topicGeneration } = place;
  // If the shard dies, it is unknown whether the batches were appended.
  let restoreResult = restoreError(errorCode.REQUEST_TIMED_OUT);
  const onResponse = (result: RestoreBatchesResponse | undefined): void => {
    restoreResult = result ?? restoreResult;
  };
  askOwners<RestoreItem, RestoreBatchesResponse>(services, context, {
    items: [{ owner, item: { row, topicGeneration, step }, onResponse }],
    ask: (items) => ({ kind: 'restore', items }),
    done: () => respond({ restoreResult }),
  });
};
