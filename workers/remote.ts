/**
 * The thread for tiered storage: it uploads segments to the store, deletes them there, and reads them for the shards.
 */
import './thread-start.ts';
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { MetadataTopicClient } from '#client/metadata-topic-client.ts';
import { assert } from '#engine/base/assert.ts';
import { loggerOf } from '#engine/base/logger.ts';
import { fileBody } from '#engine/buckets/file-body.ts';
import { openSegmentStore } from '#engine/buckets/open-segment-store.ts';
import { renewalLog } from '#engine/buckets/s3/credentials.ts';
import { bufferCollector } from '#engine/io/buffer-collector.ts';
import { systemClock } from '#engine/io/clock.ts';
import { createLogger } from '#engine/io/logger.ts';
import { SystemRandom } from '#engine/io/random.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { tierReported } from '#engine/metrics/metrics-services.ts';
import { Tier } from '#engine/remote/tier.ts';
import type { RemoteReport, RemoteTask } from '#engine/threads/remote-task.ts';
import { checksum } from '#native/checksum.ts';
import { compression } from '#native/compression.ts';
import { remoteConnection } from './remote-connection.ts';
import { threadLink } from './thread-links.ts';

const reportEveryMs = 1000;

assert(parentPort !== null, 'the remote thread is started by the coordinator');
const port = parentPort;
const task = workerData as RemoteTask;
const report = (message: RemoteReport): void => port.postMessage(message);

try {
  const links = Array.from({ length: task.shards }, (_, shard) => threadLink(task, 'remote', shard));
  const logger = loggerOf(
    createLogger({ thread: 'remote', level: task.logLevels }),
    'org.apache.kafka.server.log.remote',
  );
  let failedRenewals = 0;
  const renewals = renewalLog({ clock: systemClock, logger, count: () => failedRenewals++ });
  const store = await openSegmentStore(task.properties, process.env, 'writable', renewals);
  const tier = new Tier(parseBrokerConfig(task.properties), links, {
    clock: systemClock,
    spent: bufferCollector(),
    checksum,
    compression,
    random: new SystemRandom(),
    logger,
    store,
    heartbeats: store.objects,
    topic: new MetadataTopicClient(remoteConnection(task)),
    readSegment: ({ root, path, sizeBytes }) => fileBody(join(root, path), sizeBytes),
  });
  tier.start();
  const toMetrics = threadLink(task, 'metrics', 'remote');
  setInterval(() => toMetrics.notify(tierReported, { ...tier.report(), failedRenewals }), reportEveryMs);
  // Exit without waiting for uploads in flight: the next leader deletes incomplete ones.
  port.once('message', () => {
    tier.close();
    process.exit(0);
  });
  report({ kind: 'ready' });
} catch (error) {
  report({ kind: 'refused', message: (error as Error).message });
}
