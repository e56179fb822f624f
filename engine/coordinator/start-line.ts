import { writeSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Logger } from '../base/logger.ts';
import type { BrokerConfig } from '../metadata/config/broker-config.ts';
import type { Node } from './node.ts';

const standardOutput = 1;

/** The `--json` output for programs that start a node. Its fields are stable, but later releases may add more. */
export interface StartLine {
  /** `host:port`, for a client's list of bootstrap servers. */
  readonly bootstrap: string;
  readonly port: number;
  readonly pid: number;
  readonly nodeId: number;
  readonly clusterId: string;
  /** Serves /metrics and /healthz; null if the node serves neither. */
  readonly http: string | null;
  /** The absolute path of the first directory in log.dirs. */
  readonly dataDirectory: string;
}

/** Prints the line, once it is known where metrics are served. */
export async function printStart(node: Node, config: BrokerConfig, logger: Logger): Promise<void> {
  await node.observer.settled;
  const line = startLine(config, node.facts.clusterId, node.observer.port);
  try {
    writeSync(standardOutput, `${JSON.stringify(line)}\n`);
  } catch (error) {
    logger.error({ err: error }, 'the --json startup line could not be written');
  }
}

function startLine(config: BrokerConfig, clusterId: string, httpPort: number | undefined): StartLine {
  // A node that is only a controller is reached by its controller's listener.
  const [served] = config.isBroker ? config.advertisedBrokerListeners : config.advertisedControllerListeners;
  const { host, port } = served!;
  const httpHost = config.metricsListener?.host ?? '';
  return {
    bootstrap: `${bracketIpv6(host)}:${port}`,
    port,
    pid: process.pid,
    nodeId: config.nodeId,
    clusterId,
    http:
      httpPort === undefined
        ? null
        : `http://${bracketIpv6(isWildcard(httpHost) ? '127.0.0.1' : httpHost)}:${httpPort}`,
    dataDirectory: resolve(config.logDirs[0]!),
  };
}

const bracketIpv6 = (host: string): string => (host.includes(':') ? `[${host}]` : host);
const isWildcard = (host: string): boolean => ['', '0.0.0.0', '::'].includes(host);
