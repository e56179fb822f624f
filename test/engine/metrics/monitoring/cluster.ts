/** The cluster shared by the monitoring tests, and the collector that its nodes export to. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after } from 'node:test';
import { run } from '#cli/millrace/main.ts';
import { connect } from '#client/client.ts';
import { throwIfError } from '#client/errors.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { runOurs } from '../../../support/apache/same-command.ts';
import { TestCluster } from '../../../support/nodes/cluster.ts';
import { freePorts } from '../../../support/nodes/free-port.ts';
import { type Scrape, scrape } from '../../../support/nodes/read-metrics.ts';
import { mountSmall, unmount } from '../../../support/nodes/small-file-system.ts';
import { makeTempDir, removeTempDir } from '../../../support/nodes/temp-dir.ts';
import { eventually, waitTimeoutMs } from '../../../support/nodes/until.ts';

/** The last export of each node, and the status of the response to the next one. */
export const collector = {
  status: 200,
  last: new Map<number, { path: string | undefined; headers: IncomingHttpHeaders; body: Buffer }>(),
};
const server = createServer((request, response) => {
  const respond = (body: Buffer): void => {
    collector.last.set(Number(request.headers.node), { path: request.url, headers: request.headers, body });
    response.writeHead(collector.status).end();
  };
  buffer(request).then(respond, () => response.destroy());
});
await once(server.listen(0, '127.0.0.1').unref(), 'listening');

const home = makeTempDir('millrace-monitoring-');
const small = join(home, 'small');
const smallBytes = 4 * 1024 * 1024;
/** The file that nearly fills node 3's second log directory, or null if no file system can be mounted. */
export const ballast = (await mountSmall(small, smallBytes)) ? join(small, '.ballast') : null;
if (ballast !== null) writeFileSync(ballast, new Uint8Array(0.91 * smallBytes));
export const smallDirectory = join(small, 'data');

export const secrets = { header: 'token-of-the-collector', password: 'password-of-the-key', custom: 'of-a-plug-in' };
export const maxOffsets = 40;
export const metricsPorts = await freePorts(3);

const ownProperties: readonly Record<string, string>[] = [
  { 'num.io.threads': '2', 'millrace.shards.max': '2' },
  {},
  // The small directory takes no partitions until a test moves one there.
  { 'log.dirs': `${join(home, 'large')},${smallDirectory}`, 'cordoned.log.dirs': smallDirectory },
];

export const cluster = await TestCluster.start(
  ownProperties.map((own, at) => ({
    id: at + 1,
    properties: {
      'millrace.metrics.listener': `http://127.0.0.1:${metricsPorts[at]}`,
      'millrace.metrics.lag.names': 'kafka_exporter,burrow',
      'millrace.metrics.lag.offsets.max': String(maxOffsets),
      'share.coordinator.state.topic.num.partitions': '3',
      'millrace.metrics.otlp.endpoint': `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      'millrace.metrics.otlp.headers': `Authorization=Bearer%20${secrets.header}, node=${at + 1}`,
      'millrace.metrics.otlp.interval.ms': '4000',
      'millrace.metrics.clients.enable': 'true',
      'ssl.key.password': secrets.password,
      'our.plugin.setting': secrets.custom,
      ...own,
    },
  })),
  { after },
);

export const client = await connect({ bootstrap: cluster.bootstrap(), clientId: 'shop', callTimeoutMs: waitTimeoutMs });
after(async () => {
  await client.close();
  server.closeAllConnections();
  if (ballast !== null) await unmount(small);
  removeTempDir(home);
});

/** Creates a topic with these replicas for each partition. */
export async function createTopic(
  name: string,
  replicas: readonly (readonly number[])[],
  configs: Readonly<Record<string, string>> = {},
): Promise<void> {
  const assignments = replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds: [...brokerIds] }));
  const settings = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
  const topic = { name, numPartitions: -1, replicationFactor: -1, assignments, configs: settings };
  const response = await client.call(apiKey.CreateTopics, { topics: [topic], timeoutMs: waitTimeoutMs });
  throwIfError(response.topics[0].errorCode, name, response.topics[0].errorMessage);
  await cluster.informed();
}

/** Scrapes a node at a moderate rate until the condition holds. */
export function scrapeUntil(id: number, isSo: (page: Scrape) => boolean): Promise<Scrape> {
  return eventually(async () => {
    const page = await scrape(metricsPorts[id - 1]);
    if (isSo(page)) return page;
    await new Promise((resolve) => setTimeout(resolve, 400));
    return false;
  }, `node ${id}: ${isSo}`);
}

export async function coordinatorOf(group: string): Promise<number> {
  const response = await client.call(apiKey.FindCoordinator, { keyType: 0, coordinatorKeys: [group] });
  return response.coordinators[0].nodeId;
}

/** Runs a command of `millrace` in this process. */
export function millrace(...words: readonly string[]): ReturnType<typeof runOurs> {
  return runOurs(run, ['--server', cluster.bootstrap(1), ...words]);
}
