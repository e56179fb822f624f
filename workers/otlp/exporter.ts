import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import type { OtlpSettings } from '#engine/metadata/config/otlp-settings.ts';
import type { MetricFamily } from '#engine/metrics/exposition.ts';
import { type OtlpOrigin, writeRequest } from './write-request.ts';

export interface ExporterOptions extends OtlpSettings, Omit<OtlpOrigin, 'nowMs'> {
  readonly signal: AbortSignal;
  readonly counts: { sent: number; failed: number };
  collect(): Promise<readonly MetricFamily[]>;
  /** Reports a failed export, unless the previous one failed for the same reason. */
  warn(reason: string): void;
}

const responseWaitMs = 10_000;

/**
 * Exports all metrics periodically over OTLP/HTTP until `signal` is aborted. A failed export is not retried, since the
 * counters are cumulative.
 */
export async function exportMetrics(options: ExporterOptions): Promise<void> {
  const { signal, counts, intervalMs } = options;
  let lastFailure: string | null = null;
  while (!signal.aborted) {
    const dueAtMs = performance.now() + intervalMs;
    const failure = await send(writeRequest(await options.collect(), { ...options, nowMs: Date.now() }), options);
    if (signal.aborted) return;
    counts[failure === null ? 'sent' : 'failed'] += 1;
    if (failure !== null && failure !== lastFailure) options.warn(failure);
    lastFailure = failure;
    await sleep(Math.max(0, dueAtMs - performance.now()), undefined, { ref: false });
  }
}

/** Returns the reason for a failure, or null. */
async function send(request: Uint8Array, { url, headers, signal }: ExporterOptions): Promise<string | null> {
  try {
    const response = await fetch(url, {
      method: 'POST',
      headers: { ...headers, 'content-type': 'application/x-protobuf', 'content-encoding': 'gzip' },
      body: gzipSync(request, { level: 1 }),
      // Do not follow redirects, because the headers may hold secrets meant only for this address.
      redirect: 'manual',
      signal: AbortSignal.any([signal, AbortSignal.timeout(responseWaitMs)]),
    });
    await response.body?.cancel();
    return response.ok ? null : `the collector responded with status ${response.status}`;
  } catch (error) {
    const { message, cause } = error as Error;
    return cause instanceof Error && cause.message !== '' ? cause.message : message;
  }
}
