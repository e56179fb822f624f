/** The mirror thread: it copies records and metadata from other clusters (docs/decisions/0054). */
import { parentPort, workerData } from 'node:worker_threads';
import { assert } from '#engine/base/assert.ts';
import { systemClock } from '#engine/io/clock.ts';
import { createLogger } from '#engine/io/logger.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { MirrorCommand } from '#engine/threads/mirror-task.ts';
import type { RemoteReport, RemoteTask } from '#engine/threads/remote-task.ts';
import { Mirrors } from '#features/mirror/mirrors.ts';
import { openMetricsChannel } from './metrics-channel.ts';
import { serveShard } from './mirror-channel.ts';
import { brokerConnection } from './remote-connection.ts';

const reportEveryMs = 1000;

assert(parentPort !== null, 'the mirror thread is started by the coordinator');
const port = parentPort;
const task = workerData as RemoteTask;
const report = (message: RemoteReport): void => port.postMessage(message);

try {
  const { nodeId, values } = parseBrokerConfig(task.properties);
  const mirrors = new Mirrors({
    nodeId,
    local: brokerConnection(task, `millrace-mirror-${nodeId}`),
    clock: systemClock,
    maxRequestBytes: values.number('socket.request.max.bytes'),
    defaultReplicationFactor: values.number('default.replication.factor'),
    stateReplicationFactor: values.number('offsets.topic.replication.factor'),
    logger: createLogger({ thread: 'mirror', level: task.logLevels }),
  });
  let isServing = false;
  port.on('message', async (command: MirrorCommand) => {
    // Appends in flight are not waited for: the next leader finds out where the logs end.
    if (command.kind === 'close') process.exit(0);
    await mirrors.apply(command);
    if (isServing) return;
    isServing = true;
    for (let shard = 0; shard < task.shards; shard++) serveShard(task.directories, shard, mirrors);
  });
  const toMetrics = openMetricsChannel(task.directories, 'mirror', () => {});
  setInterval(() => toMetrics.postMessage({ kind: 'mirrors', reports: mirrors.reports() }), reportEveryMs);
  report({ kind: 'ready' });
} catch (error) {
  report({ kind: 'refused', message: (error as Error).message });
}
