import { once } from 'node:events';
import { connect } from 'node:net';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { Health } from '#engine/metrics/health.ts';
import { CommandError } from '#features/common/command-error.ts';

/** Shorter than the Dockerfile's health check timeout, so that the reason is printed. */
const timeoutMs = 5000;

/**
 * Throws CommandError unless the node is serving. If the /healthz port is unknown, a listener that accepts a connection
 * suffices.
 */
export async function checkHealth({ metricsListener, brokerListeners, controllerListeners }: BrokerConfig) {
  const listener = [metricsListener, ...brokerListeners, ...controllerListeners].find((each) => each?.port);
  if (!listener) throw new CommandError('the node has no fixed port that could be checked');
  const host = ['', '0.0.0.0', '::'].includes(listener.host) ? '127.0.0.1' : listener.host;
  const ask = listener === metricsListener ? queryHealthz : tryConnection;
  const reasons = await ask(host, listener.port).catch((error: Error) => [
    `the node does not respond on port ${listener.port}: ${((error.cause as Error | undefined) ?? error).message}`,
  ]);
  if (reasons.length > 0) throw new CommandError(reasons.join('; '));
}

async function queryHealthz(host: string, port: number): Promise<readonly string[]> {
  const url = `http://${host.includes(':') ? `[${host}]` : host}:${port}/healthz`;
  const response = await fetch(url, { signal: AbortSignal.timeout(timeoutMs) });
  const { reasons } = (await response.json()) as Partial<Health>;
  return response.ok ? [] : (reasons ?? [`/healthz returns status ${response.status}`]);
}

async function tryConnection(host: string, port: number): Promise<readonly string[]> {
  const socket = connect({ host, port, signal: AbortSignal.timeout(timeoutMs) });
  await once(socket, 'connect');
  socket.destroy();
  return [];
}
