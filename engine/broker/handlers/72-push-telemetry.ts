import type { PushTelemetryRequest } from '../../protocol/generated/push-telemetry-request.js';
import type { PushTelemetryResponse } from '../../protocol/generated/push-telemetry-response.js';
import type { Respond } from '../answer.ts';
import type { Request } from '../request.ts';
import type { BrokerServices } from '../services.ts';

/**
 * PushTelemetry, version 0 (KIP-714): takes the metrics of a client, which the node then serves beside its own. Served
 * only with `millrace.metrics.clients.enable`.
 */
export function handlePushTelemetry(
  request: PushTelemetryRequest,
  context: Request,
  { watch }: BrokerServices,
  respond: Respond<PushTelemetryResponse>,
): void {
  respond({ errorCode: watch!.telemetry!.push(request, context) });
}
