import './thread-start.ts';
import { parentPort, workerData } from 'node:worker_threads';
import { assert } from '#engine/base/assert.ts';
import { schemasTopic } from '#engine/base/feature-topics.ts';
import { jsonLogs } from '#engine/io/json-log.ts';
import type { GatewayTask } from '#engine/threads/gateway-task.ts';
import type { HttpReport } from '#engine/threads/http-report.ts';
import { backupSettings } from '#features/gateway/console/backups.ts';
import { Gateway } from '#features/gateway/gateway.ts';
import { gatewayConnections } from './gateway-connections.ts';
import { TrafficHistory } from './traffic-history.ts';

assert(parentPort !== null, 'the gateway thread is started by the coordinator');
const port = parentPort;
const task = workerData as GatewayTask;
const { listeners, hosts, version, threads, schemaIds } = task;
const report = (message: HttpReport): void => port.postMessage(message);
const failed = (fields: object, message: string): void =>
  report({ kind: 'failed', message: `${message} ${JSON.stringify(fields, withReasons)}` });

const warn = (fields: object, message: string): void =>
  report({ kind: 'warning', message, reason: JSON.stringify(fields, withReasons) });

// Warnings and errors are logged by the coordinator.
const logger = { debug: () => undefined, info: () => undefined, warn, error: failed };

try {
  const connections = gatewayConnections(task);
  const { auditLog } = connections.access;
  const gateway = await Gateway.start({
    ...connections,
    audit: auditLog === null ? undefined : jsonLogs(logger)(auditLog),
    listeners,
    hosts,
    schemas: { name: schemasTopic, replicationFactor: 3 },
    version,
    schemaIds,
    backups: backupSettings(task.properties),
    clusterName: task.properties.get('millrace.http.cluster.name'),
    traffic: new TrafficHistory(threads).samples,
    logger,
  });
  port.once('message', async () => {
    await gateway[Symbol.asyncDispose]();
    port.close();
  });
  report({ kind: 'listening', ports: gateway.ports });
} catch (error) {
  report({ kind: 'refused', message: (error as Error).message });
  port.close();
}

function withReasons(_: string, value: unknown): unknown {
  return value instanceof Error ? (value.stack ?? value.message) : value;
}
