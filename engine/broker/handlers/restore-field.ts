/** Batches from a backup, in a tagged field of WriteTxnMarkers: that API needs a permission on the cluster. */
import { errorCode } from '../../protocol/errors.ts';
import type { WriteTxnMarkersRequest } from '../../protocol/generated/write-txn-markers-request.js';
import type { WriteTxnMarkersResponse } from '../../protocol/generated/write-txn-markers-response.js';
import {
  type RestoreAnswer,
  readRestoreStep,
  restoreAnswerField,
  restoreRefusal,
} from '../../protocol/restore-fields.ts';
import type { Handle } from '../api.ts';
import { askOwners, placeOf } from '../ask-owners.ts';
import type { RestoreItem } from '../partition-questions.ts';
import type { BrokerServices } from '../services.ts';

type WriteTxnMarkers = Handle<WriteTxnMarkersRequest, WriteTxnMarkersResponse, BrokerServices>;

/** Requests with markers, or without the field, go to the API's own handler. */
export function orRestore(handle: WriteTxnMarkers): WriteTxnMarkers {
  return (request, context, services, respond) => {
    const step = request.markers.length > 0 ? null : readRestoreStep(request.unknownTaggedFields);
    if (step === null) {
      handle(request, context, services, respond);
      return;
    }
    const tell = (answer: RestoreAnswer): void => respond({ unknownTaggedFields: restoreAnswerField(answer) });
    const place = placeOf(services, services.topics.findByNameString(step.topic), step.partition);
    if (typeof place === 'number') {
      tell(restoreRefusal(place));
      return;
    }
    const { owner, row, topicGeneration } = place;
    const item = { row, topicGeneration, step };
    // It is not known whether a shard that died had appended the batches.
    let answer = restoreRefusal(errorCode.REQUEST_TIMED_OUT);
    const answered = (given: RestoreAnswer | undefined): void => {
      answer = given ?? answer;
    };
    askOwners<RestoreItem, RestoreAnswer>(services, context, {
      items: [{ owner, item, answered }],
      ask: (items) => ({ kind: 'restore', items }),
      done: () => tell(answer),
    });
  };
}
