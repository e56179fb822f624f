/** `millrace start --faults`: the brokers of `startBroker` and `startCluster`, with an HTTP API for their faults. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createAdaptorServer } from '@hono/node-server';
import { CommandError } from '#features/common/command-error.ts';
import { keyAndValue } from '#features/common/text/key-and-value.ts';
import { faultApi } from '#features/embed/fault-api.ts';
import { nodeProgram } from '#features/embed/installation.ts';
import { EmbeddedCluster } from '#features/embed/local-cluster.ts';
import { RefusedStart } from '#features/embed/node-process.ts';
import { CommandSignals } from '../../kit/stop-signals.ts';
import type { Context } from '../context.ts';

export interface FaultStartOptions {
  readonly override?: readonly string[];
  readonly port?: number;
  readonly json?: true;
  readonly nodes?: number;
  readonly faultsPort?: number;
}

const host = '127.0.0.1';
const defaultPort = 9092;

/** Serves until SIGINT or SIGTERM. */
export async function startWithFaults(options: FaultStartOptions, context: Context): Promise<void> {
  if (!existsSync(nodeProgram())) throw new CommandError('--faults needs the npm package: run `npx millrace`');
  using signals = new CommandSignals();
  const stopped = once(signals.signal, 'abort');
  await using cluster = await startCluster(options);
  const server = createAdaptorServer({ fetch: faultApi(cluster).fetch }) as Server;
  await once(server.listen(options.faultsPort ?? 0, host), 'listening').catch((error: Error) => {
    throw new CommandError(`the fault API cannot listen: ${error.message}`);
  });
  const faults = `http://${host}:${(server.address() as AddressInfo).port}`;
  const { address: bootstrap, port, clusterId, node } = cluster;
  const line = { bootstrap, port, pid: process.pid, nodeId: node.id, clusterId, faults };
  context.say(options.json ? JSON.stringify(line) : `serving on ${bootstrap}; the fault API is at ${faults}`);
  await stopped;
  server.close();
  server.closeAllConnections();
}

async function startCluster({ override = [], port = defaultPort, nodes = 1 }: FaultStartOptions) {
  const { 'log.dirs': directory, ...properties } = Object.fromEntries(override.map(keyAndValue));
  if (directory?.includes(',')) throw new CommandError('with --faults, log.dirs takes one directory');
  try {
    const place = { ...(port === 0 ? {} : { port }), ...(directory === undefined ? {} : { directory }) };
    return await EmbeddedCluster.start({ nodes, properties, ...place });
  } catch (error) {
    if (error instanceof RefusedStart || error instanceof RangeError) throw new CommandError(error.message);
    throw error;
  }
}
