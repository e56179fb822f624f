import type { HandlerOf } from '../handler.ts';

/**
 * PushTelemetry, version 0 (KIP-714): takes the metrics of a client, which the node then serves beside its own. Served
 * only with `millrace.metrics.clients.enable`.
 */
export const handlePushTelemetry: HandlerOf<'PushTelemetry'> = (request, context, { monitoring }, respond) => {
  respond({ errorCode: monitoring!.telemetry!.push(request, context) });
};
