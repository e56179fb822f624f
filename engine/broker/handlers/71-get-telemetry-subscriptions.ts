import type { GetTelemetrySubscriptionsRequest } from '../../protocol/generated/get-telemetry-subscriptions-request.js';
import type { GetTelemetrySubscriptionsResponse } from '../../protocol/generated/get-telemetry-subscriptions-response.js';
import type { Respond } from '../api-response.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * GetTelemetrySubscriptions, version 0 (KIP-714): which metrics the client is to push, and how often. A client without
 * an instance id gets one. Served only with `millrace.metrics.clients.enable`.
 */
export function handleGetTelemetrySubscriptions(
  { clientInstanceId }: GetTelemetrySubscriptionsRequest,
  context: Request,
  { monitoring }: BrokerServices,
  respond: Respond<GetTelemetrySubscriptionsResponse>,
): void {
  respond(monitoring!.telemetry!.subscribe(clientInstanceId, context));
}
