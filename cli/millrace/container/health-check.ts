import { once } from 'node:events';
import { connect } from 'node:net';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { HostPort } from '#engine/metadata/config/voters.ts';
import { type Health, reasonsWithoutQuorum } from '#engine/metrics/health.ts';
import { CommandError } from '#features/common/command-error.ts';

/** Shorter than the Dockerfile's health check timeout, so that the reason is printed. */
const timeoutMs = 5000;

/**
 * Throws CommandError unless the node is serving. If the /healthz port is unknown, a listener that accepts a connection
 * suffices.
 *
 * @param mayWait whether it also suffices that the node lacks nothing but its other controllers.
 */
export async function checkHealth(config: BrokerConfig, mayWait: boolean): Promise<'serving' | 'waiting'> {
  const { metricsListener, brokerListeners, controllerListeners, isController, voters, bootstrapServers } = config;
  const listener = [metricsListener, ...brokerListeners, ...controllerListeners].find((each) => each?.port);
  if (!listener) throw new CommandError('the node has no fixed port that could be checked');
  const reasons = await reasonsAt(listener, listener === metricsListener ? queryHealthz : tryConnection);
  if (reasons.length === 0) return 'serving';
  const needsOthers = !isController || voters.length > 1 || bootstrapServers.length > 1;
  if (mayWait && needsOthers) {
    // A node that is starting or fenced although the quorum has a leader has a problem of its own.
    const isExplained = reasons.every((reason) => Object.values(reasonsWithoutQuorum).includes(reason));
    if (isExplained && reasons.includes(reasonsWithoutQuorum.leaderless)) return 'waiting';
    // A node opens its controller's listener before it has a quorum, and its broker's only afterwards.
    const early = listener === metricsListener ? undefined : controllerListeners.find(({ port }) => port);
    if (early !== undefined && (await reasonsAt(early, tryConnection)).length === 0) return 'waiting';
  }
  throw new CommandError(reasons.join('; '));
}

function reasonsAt({ host, port }: HostPort, ask: typeof tryConnection): Promise<readonly string[]> {
  return ask(['', '0.0.0.0', '::'].includes(host) ? '127.0.0.1' : host, port).catch((error: Error) => [
    `the node does not respond on port ${port}: ${((error.cause as Error | undefined) ?? error).message}`,
  ]);
}

async function queryHealthz(host: string, port: number): Promise<readonly string[]> {
  const url = `http://${host.includes(':') ? `[${host}]` : host}:${port}/healthz`;
  const response = await fetch(url, { signal: AbortSignal.timeout(timeoutMs) });
  const { reasons, metadataLog } = (await response.json()) as Partial<Health>;
  if (response.ok) return [];
  if (reasons === undefined) return [`/healthz returns status ${response.status}`];
  // A restarted node reports its former leader, but has no high watermark until it has heard from one.
  return metadataLog?.highWatermark === -1 ? [...new Set([...reasons, reasonsWithoutQuorum.leaderless])] : reasons;
}

async function tryConnection(host: string, port: number): Promise<readonly string[]> {
  const socket = connect({ host, port, signal: AbortSignal.timeout(timeoutMs) });
  await once(socket, 'connect');
  socket.destroy();
  return [];
}
