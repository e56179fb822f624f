/** The mirror thread: it copies records and metadata from other clusters (docs/decisions/0054). */

import './thread-start.ts';
import { parentPort, workerData } from 'node:worker_threads';
import { brokerConnection } from '#client/broker-connection.ts';
import { assert } from '#engine/base/assert.ts';
import { systemClock } from '#engine/io/clock.ts';
import { createLogger } from '#engine/io/logger.ts';
import { nodeMaterials } from '#engine/io/tls/material-link.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { mirrorsReported } from '#engine/metrics/metrics-services.ts';
import type { MirrorCommand } from '#engine/threads/mirror-task.ts';
import type { RemoteReport, RemoteTask } from '#engine/threads/remote-task.ts';
import { Mirrors } from '#features/mirror/mirrors.ts';
import { prepareService, reportsService } from './mirror-services.ts';
import { threadLink } from './thread-links.ts';

const reportEveryMs = 1000;

assert(parentPort !== null, 'the mirror thread is started by the coordinator');
const port = parentPort;
const task = workerData as RemoteTask;
const report = (message: RemoteReport): void => port.postMessage(message);

try {
  const { nodeId, values, originals } = parseBrokerConfig(task.properties);
  const logger = createLogger({ thread: 'mirror', level: task.logLevels });
  const mirrors = new Mirrors({
    nodeId,
    local: brokerConnection({ ...task, materials: nodeMaterials(task.properties) }, `millrace-mirror-${nodeId}`),
    clock: systemClock,
    maxRequestBytes: values.number('socket.request.max.bytes'),
    defaultReplicationFactor: originals.has('default.replication.factor')
      ? values.number('default.replication.factor')
      : null,
    stateReplicationFactor: values.number('offsets.topic.replication.factor'),
    logger,
  });
  const links = Array.from({ length: task.shards }, (_, shard) => threadLink(task, 'mirror', shard));
  for (const link of links) {
    link.serve(reportsService, (_, reply) => reply(null, mirrors.reports()));
    link.serveAsync(prepareService, (request) =>
      mirrors.prepare(request).catch((error: unknown) => {
        logger.error({ err: error, mirror: request.mirror }, 'a promotion could not be prepared');
        throw error;
      }),
    );
  }
  port.on('message', async (command: MirrorCommand) => {
    // Appends in flight are not waited for: the next leader finds out where the logs end.
    if (command.kind === 'close') process.exit(0);
    await mirrors.apply(command);
    // Requests are served only once the thread knows the mirrors.
    for (const link of links) link.open();
  });
  const toMetrics = threadLink(task, 'metrics', 'mirror');
  setInterval(() => toMetrics.notify(mirrorsReported, mirrors.reports()), reportEveryMs);
  report({ kind: 'ready' });
} catch (error) {
  report({ kind: 'refused', message: (error as Error).message });
}
