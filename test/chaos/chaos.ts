/** A chaos run: clients keep working through a series of faults, and their history is then checked. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { CreateTopicsResponse } from '#engine/protocol/generated/create-topics-response.js';
import { ClusterClient, NoResponse } from '../support/clients/cluster-client.ts';
import { versions } from '../support/clients/messages.ts';
import { mountSmall, unmount } from '../support/nodes/small-file-system.ts';
import { SeededRandom } from '../support/samples/seeded-random.ts';
import type { Program } from './chaos-node.ts';
import type { LibraryName } from './clients/all.ts';
import { ChaosCluster } from './cluster.ts';
import {
  deposeLeader,
  type FaultContext,
  faults,
  possibleFaults,
  rollingRestart,
  shuffled,
  untilFullyReplicated,
} from './faults.ts';
import type { Finding, ReplicaLog, SeenRecord } from './history.ts';
import { Load } from './load.ts';
import type { Recorder } from './recorder.ts';
import { readReplicaLog } from './replica-logs.ts';
import { TimeLimit } from './time-limit.ts';

export interface ChaosOptions {
  /** The number of brokers. They are also controllers unless `controllers` is set. */
  readonly nodes: number;
  /** The number of dedicated controllers. */
  readonly controllers?: number;
  readonly programs: readonly Program[];
  readonly seed: number;
  /** The duration of the load, excluding startup and shutdown. */
  readonly seconds: number;
  readonly partitions: number;
  readonly directory: string;
  /** The names of the faults to inject. Defaults to all. */
  readonly only?: readonly string[];
  readonly faultSeconds?: number;
  /** The producers' acks, `all` by default. Lower settings lose records, which the checkers must detect. */
  readonly acks?: number;
  /** Client libraries that also use the topic. */
  readonly libraries?: readonly LibraryName[];
  readonly say?: (line: string) => void;
  /** No further faults are injected once this signal is aborted. */
  readonly ending?: AbortSignal;
}

export interface ChaosResult {
  readonly nodes: number;
  readonly controllers: number;
  readonly programs: readonly Program[];
  readonly seed: number;
  readonly seconds: number;
  readonly faults: Readonly<Record<string, number>>;
  readonly sent: number;
  readonly acknowledged: number;
  readonly unknown: number;
  readonly records: number;
  readonly polls: number;
  readonly libraries: Load['byLibrary'];
  /** The longest time from the end of a fault until every producer had a write acknowledged again. */
  readonly longestRecoveryMs: number;
  readonly passedByProxy: number;
  readonly findings: readonly Finding[];
}

const topic = 'chaos';
const rolling = 'rolling-restart';
/** Healthy nodes start and recover in seconds, but can take a minute on a busy machine. */
const startTimeoutMs = 400_000;
const recoveryTimeoutMs = 180_000;
/** Enough space for a few minutes of produced records. */
const smallBytes = 512 << 20;

export async function runChaos(options: ChaosOptions): Promise<ChaosResult> {
  const { nodes, controllers = 0, programs, directory } = options;
  const small = { nodeId: 1, path: join(directory, 'small') };
  const isMounted = await mountSmall(small.path, smallBytes);
  try {
    const logDirectory = (nodeId: number) => (isMounted && nodeId === small.nodeId ? small.path : undefined);
    const cluster = await ChaosCluster.make({ nodes, controllers, programs, directory, logDirectory });
    try {
      return await new Run(options, cluster, isMounted ? small : null).run();
    } finally {
      await cluster.dispose();
    }
  } finally {
    if (isMounted) await unmount(small.path);
  }
}

/** The state at the end of the run. */
interface FinalState {
  readonly reads: ReadonlyMap<number, readonly SeenRecord[]>;
  readonly replicas: readonly ReplicaLog[];
}

class Run {
  readonly #options: ChaosOptions;
  readonly #cluster: ChaosCluster;
  readonly #load: Load;
  readonly #recorder: Recorder;
  readonly #context: FaultContext;
  readonly #counts: Record<string, number> = {};
  #longestRecoveryMs = 0;

  constructor(options: ChaosOptions, cluster: ChaosCluster, small: FaultContext['small']) {
    this.#options = options;
    this.#cluster = cluster;
    const random = new SeededRandom(options.seed);
    this.#context = { cluster, client: new ClusterClient(cluster.ports), random, topic, small };
    const { partitions, acks = -1, libraries = [], say } = options;
    this.#load = new Load({ ports: cluster.ports, topic, partitions, acks, libraries, say });
    this.#recorder = this.#load.recorder;
  }

  async run(): Promise<ChaosResult> {
    this.#cluster.start();
    await this.#createTopic();
    this.#log('the topic is there');
    this.#load.begin();
    await this.#awaitRecovery('the start');
    await this.#injectFaults();
    await this.#load.end();
    return this.#result(await this.#finish());
  }

  async #injectFaults(): Promise<void> {
    const { random } = this.#context;
    const { seconds, faultSeconds = 6, only, ending } = this.#options;
    const names = [...possibleFaults(this.#context), rolling].filter(
      (name) => only?.includes(name) ?? name !== deposeLeader,
    );
    const endAtMs = performance.now() + seconds * 1000;
    let queue: string[] = [];
    while (performance.now() < endAtMs && ending?.aborted !== true) {
      if (queue.length === 0) queue = shuffled(names, random);
      const name = queue.pop()!;
      this.#log(name);
      if (name === rolling) await rollingRestart(this.#context, recoveryTimeoutMs);
      else {
        const heal = await faults[name](this.#context);
        await sleep(1000 * (1 + random.below(faultSeconds)));
        await heal();
      }
      this.#counts[name] = (this.#counts[name] ?? 0) + 1;
      await this.#awaitRecovery(name);
    }
  }

  /** Waits until all producers make progress and all replicas are in sync, so that the next fault may hit any node. */
  async #awaitRecovery(fault: string): Promise<void> {
    const beganAtMs = performance.now();
    const stuck = await this.#load.progressed(recoveryTimeoutMs, () => this.#restartCrashedNodes(fault));
    if (stuck.length > 0) {
      this.#recorder.find('no-progress', `${stuck.join(', ')} got nothing done after ${fault}`);
    }
    this.#longestRecoveryMs = Math.max(this.#longestRecoveryMs, Math.round(performance.now() - beganAtMs));
    if (!(await untilFullyReplicated(this.#context, recoveryTimeoutMs))) {
      this.#recorder.find('no-progress', `controllers or replicas had not caught up after ${fault}`);
    }
    this.#restartCrashedNodes(fault);
  }

  #restartCrashedNodes(fault: string): void {
    for (const node of this.#cluster.nodes) {
      if (!node.hasDied) continue;
      this.#recorder.find('node-died', `node ${node.nodeId} after ${fault}: ${node.tail()}`);
      node.start();
    }
  }

  async #finish(): Promise<FinalState> {
    const { partitions, directory } = this.#options;
    const reads = await this.#load.readAll(recoveryTimeoutMs);
    await untilFullyReplicated(this.#context, recoveryTimeoutMs);
    for (const nodeId of await this.#cluster.stop()) {
      this.#recorder.find('node-died', `node ${nodeId} did not stop: ${this.#cluster.node(nodeId).tail()}`);
    }
    const replicas: ReplicaLog[] = [];
    for (const [nodeId, path] of this.#cluster.directories) {
      for (let partition = 0; partition < partitions; partition++) {
        const log = readReplicaLog(path, nodeId, topic, partition);
        if (log !== null) replicas.push(log);
      }
    }
    this.#log(`output of the nodes: ${join(directory, 'node-*.out')}`);
    return { reads, replicas };
  }

  #result({ reads, replicas }: FinalState): ChaosResult {
    const { nodes, controllers = 0, programs, seed, seconds } = this.#options;
    const { sends, polls } = this.#recorder;
    const kinds = sends.map(({ outcome }) => outcome.kind);
    return {
      nodes,
      controllers,
      programs,
      seed,
      seconds,
      faults: this.#counts,
      sent: sends.length,
      acknowledged: kinds.filter((kind) => kind === 'acknowledged').length,
      unknown: kinds.filter((kind) => kind === 'unknown').length,
      records: [...reads.values()].reduce((sum, records) => sum + records.length, 0),
      polls: polls.length,
      libraries: this.#load.byLibrary,
      longestRecoveryMs: this.#longestRecoveryMs,
      passedByProxy: this.#cluster.network.passed,
      findings: this.#load.findings(reads, replicas),
    };
  }

  async #createTopic(): Promise<void> {
    const replicationFactor = Math.min(3, this.#options.nodes);
    const configs = [{ name: 'min.insync.replicas', value: String(Math.min(2, this.#options.nodes)) }];
    const asked = { name: topic, numPartitions: this.#options.partitions, replicationFactor, assignments: [], configs };
    const message = { topics: [asked], timeoutMs: 10_000, validateOnly: false };
    const limit = new TimeLimit(startTimeoutMs);
    for (let turn = 0; ; turn++) {
      const { nodeId } = this.#cluster.brokers[turn % this.#cluster.brokers.length];
      const why = await this.#context.client
        .call<CreateTopicsResponse>(nodeId, apiKey.CreateTopics, versions.createTopics, message, 11_000)
        .then(({ topics }) => `error ${topics[0].errorCode}: ${topics[0].errorMessage}`)
        .catch((error: unknown) => {
          if (error instanceof NoResponse) return error.message;
          throw error;
        });
      if (why.startsWith('error 0:') || why.startsWith('error 36:')) return;
      const dead = this.#cluster.nodes.find(({ hasDied }) => hasDied);
      if (dead !== undefined) throw new Error(`node ${dead.nodeId} ended: ${dead.tail()}`);
      if (limit.isOver) throw new Error(`the topic could not be made: ${why}`);
      await sleep(250);
    }
  }

  #log(line: string): void {
    this.#options.say?.(`${this.#recorder.nowMs()} ms: ${line}`);
  }
}
