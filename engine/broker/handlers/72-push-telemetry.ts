import type { HandlerOf } from '../handler.ts';

/**
 * PushTelemetry, version 0 (KIP-714): accepts a client's metrics, which the node then exports with its own. Served only
 * with `millrace.metrics.clients.enable`.
 */
export const handlePushTelemetry: HandlerOf<'PushTelemetry'> = (request, context, { monitoring }, respond) => {
  respond({ errorCode: monitoring!.telemetry!.push(request, context) });
};
