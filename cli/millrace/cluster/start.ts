import { join } from 'node:path';
import { installation } from '#features/common/installation.ts';
import { prepareCluster } from '#features/common/local-cluster/prepare.ts';
import { forwardedSignalMs } from '../../kit/stop-signals.ts';
import { requireFreePorts } from './free-ports.ts';
import type { ClusterArguments } from './options.ts';
import { ClusterProcesses } from './run.ts';

const stopTimeoutMs = 60_000;
const readyMessage = 'ready';

/**
 * Formats and starts a cluster on this machine, and stops it on Ctrl-C. Returns the exit status. Throws CommandError.
 */
export async function startCluster(options: ClusterArguments, say: (line: string) => void): Promise<number> {
  // The nodes write into pipes, but their lines are shown on a terminal.
  if (process.stdout.isTTY) process.env.MILLRACE_LOG_FORMAT ??= 'text';
  // At these levels, a node does not log that it is serving.
  if (/^(warn|error|silent)$/i.test(process.env.MILLRACE_LOG_LEVEL ?? ''))
    process.env.MILLRACE_READY_MESSAGE = readyMessage;
  // With other listeners, the nodes do not use the ports of the layout.
  const usesLayout = options.overrides.every(([key]) => key !== 'listeners');
  const prepared = await prepareCluster({ ...options, ...(usesLayout && { check: requireFreePorts }) });
  const { nodes, clusterId, isOld } = prepared;
  say(`${isOld ? 'resuming' : 'formatted'} cluster ${clusterId} of ${nodes.length} nodes in ${options.directory}`);
  for (const { nodeId, isBroker, isController, port, controllerPort } of nodes) {
    const places = [
      ...(isBroker ? [`broker 127.0.0.1:${port}`] : []),
      ...(isController ? [`controller 127.0.0.1:${controllerPort}`] : []),
    ];
    say(`node ${nodeId}: ${places.join(', ')}`);
  }
  const cluster = new ClusterProcesses(prepared, {
    command: ({ file }) => [process.execPath, join(installation, 'bin/millrace.js'), file],
    serves: (line) => line === readyMessage || line.includes('serving on '),
    say,
    stopTimeoutMs,
  });
  let signalledAtMs: number | undefined;
  const stop = (): void => {
    // A second call of `cluster.stop` kills the nodes.
    if (signalledAtMs !== undefined && performance.now() - signalledAtMs < forwardedSignalMs()) return;
    signalledAtMs ??= performance.now();
    void cluster.stop();
  };
  process.on('SIGINT', stop);
  process.on('SIGTERM', stop);
  // A closed terminal may send SIGHUP twice, which must not count as a second Ctrl-C.
  process.once('SIGHUP', () => {
    process.on('SIGHUP', () => {});
    void cluster.stop();
  });
  process.on('exit', () => cluster.kill());
  cluster.start();
  return cluster.ended;
}
