import { join } from 'node:path';

export interface NodeLayout {
  readonly id: number;
  /** 0 until it is known. */
  controllerPort: number;
  readonly directory: string;
}

/** Configs that cannot be overridden, each with a hint. */
const chosen: Readonly<Record<string, string>> = {
  'log.dirs': 'use the option directory',
  'log.dir': 'use the option directory',
  'node.id': 'nodes have the ids 1, 2, 3, …',
  'broker.id': 'nodes have the ids 1, 2, 3, …',
  'process.roles': 'each node is a broker and a controller',
  'controller.quorum.voters': 'each node is a voter',
};

/** Throws RangeError for keys that cannot be set. */
export function givenProperties(given: Readonly<Record<string, string | number | boolean>>): Record<string, string> {
  const properties: Record<string, string> = {};
  for (const [key, value] of Object.entries(given)) {
    if (chosen[key] !== undefined) throw new RangeError(`properties: ${key} cannot be set: ${chosen[key]}`);
    properties[key] = String(value);
  }
  return properties;
}

/** This node stands for election before the others do, so that a new cluster has its controller soon. */
const firstCandidate = 1;
const shortElectionTimeouts = {
  'controller.quorum.election.timeout.ms': '200',
  'controller.quorum.election.backoff.max.ms': '200',
};

/** The properties of a small, fast-starting local node. */
export function embeddedProperties(
  place: NodeLayout,
  nodes: readonly NodeLayout[],
  port: number,
): Record<string, string> {
  const voters = nodes.map(({ id, controllerPort }) => `${id}@127.0.0.1:${controllerPort}`).join(',');
  return {
    'process.roles': 'broker,controller',
    'node.id': String(place.id),
    listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${place.controllerPort}`,
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': voters,
    'log.dirs': place.directory,
    'offsets.topic.num.partitions': '4',
    // Test groups are small, so there is no need to wait for more members.
    'group.initial.rebalance.delay.ms': '0',
    'num.io.threads': '1',
    // Abort a transaction promptly once a test advances the clock past its timeout.
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': '500',
    ...(place.id === firstCandidate ? shortElectionTimeouts : {}),
    'millrace.http.listeners': '',
    'millrace.metrics.listener': '',
    // A busy machine may delay heartbeats. A node that exits is still detected immediately.
    'broker.session.timeout.ms': '30000',
  };
}

/** Data that is deleted with its cluster need not survive a power failure. */
export const temporaryProperties = {
  'millrace.write.caching': 'true',
  'millrace.write.caching.internal.topics': 'true',
};

export function directoryOf(home: string, id: number, nodes: number): string {
  return nodes === 1 ? home : join(home, `node-${id}`);
}
