import { hasControllerRegistration } from '../../metadata/record-versions.ts';
import { errorCode } from '../../protocol/errors.ts';
import { metadataVersionFeature } from '../../protocol/features.ts';
import type { ControllerRegistrationRequest } from '../../protocol/generated/controller-registration-request.js';
import type { ControllerRegistrationResponse } from '../../protocol/generated/controller-registration-response.js';
import type { MetadataRecord } from '../../protocol/record-frame.ts';
import { recordKey } from '../../protocol/record-keys.ts';
import type { Init } from '../../protocol/types.ts';
import { type Decision, type DecisionContext, decide, respond } from '../decision.ts';
import { registeredFields } from '../records.ts';
import { recordsAfterLoss } from '../skipped-producer-ids.ts';

type Response = Init<ControllerRegistrationResponse>;

/** ControllerRegistration (KIP-919). */
export function registerController(
  context: DecisionContext,
  request: ControllerRegistrationRequest,
): Decision<Response> {
  if (!hasControllerRegistration(context.image.featureLevel(metadataVersionFeature))) {
    const errorMessage = 'The current MetadataVersion is too old to support controller registrations.';
    return respond({ throttleTimeMs: 0, errorCode: errorCode.UNSUPPORTED_VERSION, errorMessage });
  }
  const before = context.image.controller(request.controllerId);
  const record: MetadataRecord = {
    apiKey: recordKey.registerController,
    version: 0,
    message: {
      controllerId: request.controllerId,
      incarnationId: request.incarnationId,
      zkMigrationReady: request.zkMigrationReady,
      ...registeredFields(request),
      ...(request.expiries && { expiries: request.expiries }),
      ...(request.storeWarnings && { storeWarnings: request.storeWarnings }),
      ...(request.properties && { properties: request.properties }),
      // A process may register again while it stops, and must not count as running then.
      ...(before?.mayStop && before.incarnationId === request.incarnationId && { mayStop: true }),
    },
  };
  return decide([record, ...recordsAfterLoss(context, request)], { throttleTimeMs: 0, errorCode: 0, errorMessage: '' });
}
