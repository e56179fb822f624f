/**
 * Drives a controller with fake brokers that exist only as registrations. Millrace and Apache Kafka get the same
 * requests, and their responses and metadata records are normalized for comparison.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { zeroUuid } from '#engine/base/brands.ts';
import { callOnce, TestConnection } from '../clients/test-connection.ts';
import { type ReadRecord, readMetadataRecords } from '../nodes/metadata-records.ts';
import { until } from '../nodes/until.ts';
import { assignedTopic, supportedFeatures } from '../worlds/controller-fixture.ts';

/** A node that is broker and controller. */
export interface ScenarioNode {
  readonly port: number;
  readonly controllerPort: number;
  readonly logDirectory: string;
}

/** An offset beyond the end of any test's metadata log, so that the broker counts as caught up. */
export const caughtUp = 1_000_000_000n;

export interface Registration {
  /** Distinguishes successive processes of the same broker. */
  readonly incarnation?: number;
  /** `last` means that the broker shut down cleanly. */
  readonly previous?: 'last' | 'none' | 'wrong';
  readonly directories?: readonly string[];
  readonly rack?: string | null;
  readonly features?: readonly object[];
  readonly clusterId?: string;
  readonly version?: number;
}

export interface HeartbeatFields {
  readonly offset?: bigint;
  readonly wantFence?: boolean;
  readonly wantShutDown?: boolean;
  readonly offline?: readonly string[];
  readonly cordoned?: readonly string[] | null;
  /** Uses the epoch of the previous registration. */
  readonly stale?: boolean;
}

export interface ProposedIsr {
  readonly topic: string;
  readonly partition?: number;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly isr: readonly number[];
  readonly recovering?: boolean;
  /** Brokers for which the leader has a stale broker epoch. */
  readonly stale?: readonly number[];
}

const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';

/** Returns a UUID that is not reserved. */
export function uuidOf(kind: string, id: number, number = 0): string {
  return `${kind}${letters[id % 52]}${letters[number]}`.padEnd(21, 'x').concat('A');
}

export class ControllerScenario {
  /** The transcript of requests and responses, with epochs and IDs replaced by symbolic names. */
  readonly told: unknown[] = [];
  readonly epochs = new Map<number, bigint[]>();
  #client: TestConnection;
  readonly #node: ScenarioNode;
  readonly #topicIds = new Map<string, string>();
  #clusterId = '';
  #start = 0;

  private constructor(client: TestConnection, node: ScenarioNode) {
    this.#client = client;
    this.#node = node;
  }

  static async begin(node: ScenarioNode): Promise<ControllerScenario> {
    const scenario = new ControllerScenario(await TestConnection.connect(node.controllerPort), node);
    const cluster = await scenario.#client.call(60, 1, { includeClusterAuthorizedOperations: false, endpointType: 2 });
    scenario.#clusterId = (cluster as { clusterId: string }).clusterId;
    scenario.#start = await lastOffset(node);
    return scenario;
  }

  /** Reconnects to the same node after a restart. */
  async reconnect(): Promise<void> {
    this.close();
    this.#client = await TestConnection.connect(this.#node.controllerPort);
  }

  close(): void {
    this.#client.close();
  }

  async register(id: number, options: Registration = {}): Promise<number> {
    const { incarnation = 0, previous = 'none', rack = null } = options;
    const last = this.epochs.get(id)?.at(-1) ?? -1n;
    const response = await this.send(62, options.version ?? 4, {
      brokerId: id,
      clusterId: options.clusterId ?? this.#clusterId,
      incarnationId: uuidOf('incarnation', id, incarnation),
      listeners: [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 9000 + id, securityProtocol: 0 }],
      features: options.features ?? supportedFeatures,
      rack,
      isMigratingZkBroker: false,
      logDirs: options.directories ?? [uuidOf('directory', id)],
      previousBrokerEpoch: previous === 'last' ? last : previous === 'wrong' ? 1n : -1n,
    });
    const { errorCode, brokerEpoch } = response as { errorCode: number; brokerEpoch: bigint };
    if (errorCode === 0) this.epochs.set(id, [...(this.epochs.get(id) ?? []), brokerEpoch]);
    this.tell(`register ${id}`, { errorCode, isSame: errorCode === 0 && brokerEpoch === last });
    return errorCode;
  }

  async heartbeat(id: number, beat: HeartbeatFields = {}): Promise<object> {
    const response = await this.send(63, 2, {
      brokerId: id,
      brokerEpoch: this.epoch(id, beat.stale),
      currentMetadataOffset: beat.offset ?? caughtUp,
      wantFence: beat.wantFence ?? false,
      wantShutDown: beat.wantShutDown ?? false,
      offlineLogDirs: beat.offline ?? [],
      cordonedLogDirs: beat.cordoned === undefined ? [] : beat.cordoned,
    });
    this.tell(`heartbeat ${id}`, response);
    return response;
  }

  /** Heartbeats until shutdown is approved, which also requires the next heartbeat of the controller's own broker. */
  async shutDown(id: number): Promise<void> {
    await until(async () => {
      const told = this.told.length;
      const response = (await this.heartbeat(id, { wantShutDown: true })) as { readonly shouldShutDown: boolean };
      if (!response.shouldShutDown) this.told.length = told;
      return response.shouldShutDown;
    });
  }

  async start(...ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      await this.register(id);
      await this.heartbeat(id);
    }
  }

  async createTopic(
    name: string,
    assignments: readonly (readonly number[])[],
    configs: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const topic = assignedTopic(name, assignments, configs);
    const response = await this.send(19, 7, { topics: [topic], timeoutMs: 10_000, validateOnly: false });
    const [made] = (response as { topics: { topicId: string; errorCode: number; errorMessage: string | null }[] })
      .topics;
    if (made?.errorCode === 0) this.#topicIds.set(name, made.topicId);
    this.tell(`create ${name}`, { errorCode: made?.errorCode, errorMessage: made?.errorMessage });
  }

  /** Creates a topic by counts. Replica placement differs between controllers, so only errors can be compared. */
  async create(name: string, numPartitions: number, replicationFactor: number): Promise<void> {
    const topic = { name, numPartitions, replicationFactor, assignments: [], configs: [] };
    const response = await this.send(19, 7, { topics: [topic], timeoutMs: 10_000, validateOnly: false });
    const [made] = (response as { topics: { errorCode: number; errorMessage: string | null }[] }).topics;
    this.tell(`create ${name}`, { errorCode: made?.errorCode, errorMessage: made?.errorMessage });
  }

  async grow(name: string, count: number, replicas: readonly (readonly number[])[] | null): Promise<void> {
    const assignments = replicas === null ? null : replicas.map((brokerIds) => ({ brokerIds }));
    const request = { topics: [{ name, count, assignments }], timeoutMs: 10_000, validateOnly: false };
    const response = await this.send(37, 3, request);
    this.tell(`grow ${name} to ${count}`, response);
  }

  async alterPartition(leader: number, wanted: readonly ProposedIsr[], version = 3): Promise<void> {
    const topics = wanted.map((one) => ({
      topicId: this.topicId(one.topic),
      partitions: [
        {
          partitionIndex: one.partition ?? 0,
          leaderEpoch: one.leaderEpoch,
          ...(version < 3 ? { newIsr: one.isr } : { newIsrWithEpochs: this.#withEpochs(one) }),
          leaderRecoveryState: one.recovering === true ? 1 : 0,
          partitionEpoch: one.partitionEpoch,
        },
      ],
    }));
    const response = await this.send(56, version, { brokerId: leader, brokerEpoch: this.epoch(leader), topics });
    this.tell(`alter ${leader}`, response);
  }

  #withEpochs({ isr, stale }: ProposedIsr): object[] {
    return isr.map((brokerId) => ({ brokerId, brokerEpoch: this.epoch(brokerId, stale?.includes(brokerId)) }));
  }

  /** Records only the error codes, because their default messages differ between releases. */
  async elect(electionType: number, topic: string | null, partitions: readonly number[]): Promise<void> {
    const topicPartitions = topic === null ? null : [{ topic, partitions }];
    const response = await this.send(43, 2, { electionType, topicPartitions, timeoutMs: 10_000 });
    const { errorCode, replicaElectionResults } = response as {
      errorCode: number;
      replicaElectionResults: { topic: string; partitionResult: { partitionId: number; errorCode: number }[] }[];
    };
    const results = replicaElectionResults.map((result) => [
      result.topic,
      result.partitionResult.map(({ partitionId, errorCode: code }) => [partitionId, code]),
    ]);
    this.tell(`elect ${electionType} ${topic} ${partitions}`, [errorCode, results.sort()]);
  }

  /** Deletes topics by name, or by the ID of the named topic. The results can be in any order. */
  async delete(...wanted: readonly { readonly name?: string; readonly idOf?: string }[]): Promise<void> {
    const topics = wanted.map(({ name = null, idOf }) => ({
      name,
      topicId: idOf === undefined ? zeroUuid : this.topicId(idOf),
    }));
    const response = await this.send(20, 6, { topics, topicNames: [], timeoutMs: 10_000 });
    const { responses } = response as { responses: { name: string; topicId: string; errorMessage: string }[] };
    const results = responses.map(({ name, topicId, errorMessage }) =>
      [name, this.#topicName(topicId), errorMessage].join(),
    );
    this.tell(`delete ${JSON.stringify(wanted)}`, results.sort());
  }

  async reassign(
    name: string,
    partitionIndex: number,
    replicas: readonly number[] | null,
    allowReplicationFactorChange = true,
  ): Promise<void> {
    const topics = [{ name, partitions: [{ partitionIndex, replicas }] }];
    const response = await this.send(45, 1, { timeoutMs: 10_000, allowReplicationFactorChange, topics });
    this.tell(`reassign ${name}-${partitionIndex} ${replicas}`, response);
  }

  async listReassignments(wanted: Readonly<Record<string, readonly number[]>> | null): Promise<void> {
    const topics =
      wanted === null ? null : Object.entries(wanted).map(([name, partitionIndexes]) => ({ name, partitionIndexes }));
    this.tell('reassignments', await this.send(46, 0, { timeoutMs: 10_000, topics }));
  }

  async assign(id: number, directory: string, replicas: Readonly<Record<string, readonly number[]>>): Promise<void> {
    const topics = Object.entries(replicas).map(([name, indexes]) => ({
      topicId: this.topicId(name),
      partitions: indexes.map((partitionIndex) => ({ partitionIndex })),
    }));
    const directories = [{ id: directory, topics }];
    const response = await this.send(73, 0, { brokerId: id, brokerEpoch: this.epoch(id), directories });
    this.tell(`assign ${id}`, response);
  }

  /** Describes a topic as clients see it (KIP-966), once the broker has caught up with the metadata log. */
  async describe(name: string): Promise<void> {
    const { port } = this.#node;
    const written = await lastOffset(this.#node);
    await until(async () => {
      const software = { clientSoftwareName: 'scenario', clientSoftwareVersion: '1' };
      const versions = await callOnce<{ finalizedFeaturesEpoch: bigint }>(port, 18, 3, software);
      return versions.finalizedFeaturesEpoch >= written;
    }, `the broker has read up to ${written}`);
    const request = { topics: [{ name }], responsePartitionLimit: 100, cursor: null };
    this.tell(`describe ${name}`, await callOnce(port, 75, 0, request));
  }

  async ask(title: string, key: number, version: number, message: object): Promise<object> {
    const response = await this.send(key, version, message);
    this.tell(title, response);
    return response;
  }

  /** Returns the scenario's metadata records, except for no-ops and those about the controller's own node. */
  async records(): Promise<unknown[]> {
    // Acknowledged changes are already committed, but allow a moment for a broker that syncs after responding.
    await delay(50);
    const all = await readMetadataRecords(this.#node.logDirectory);
    const ofScenario = all.filter((record) => record.offset > this.#start && isOfScenario(record));
    return inOrder(ofScenario.map((record) => this.#normalize(record) as PlainRecord));
  }

  /**
   * Removes the scenario's brokers and then its topics. In the other order, Apache Kafka's controller fails on deleted
   * topics whose eligible leader replicas had been cleared.
   */
  async forget(): Promise<void> {
    for (const id of this.epochs.keys()) await this.send(64, 0, { brokerId: id });
    const topics = [...this.#topicIds.keys()].map((name) => ({ name, topicId: zeroUuid }));
    await this.send(20, 6, { topics, topicNames: [], timeoutMs: 10_000 });
  }

  epoch(id: number, stale = false): bigint {
    return this.epochs.get(id)?.at(stale ? -2 : -1) ?? -1n;
  }

  topicId(name: string): string {
    return this.#topicIds.get(name) ?? uuidOf('nosuchtopic', 0);
  }

  send(key: number, version: number, message: object): Promise<object> {
    return this.#client.call(key, version, message);
  }

  tell(title: string, response: unknown): void {
    this.told.push([title, this.#normalize(response)]);
  }

  #normalize(value: unknown): unknown {
    if (typeof value === 'bigint') return this.#epochName(value);
    if (typeof value === 'string') return this.#topicName(value);
    if (Array.isArray(value)) return value.map((item) => this.#normalize(item));
    if (typeof value !== 'object' || value === null) return value;
    const entries = Object.entries(value).filter(
      ([key]) => key !== 'offset' && key !== 'throttleTimeMs' && key !== 'unknownTaggedFields',
    );
    return Object.fromEntries(entries.map(([key, item]) => [key, this.#normalize(item)]));
  }

  #topicName(id: string): string {
    for (const [name, topicId] of this.#topicIds) if (topicId === id) return `id of ${name}`;
    return id;
  }

  #epochName(epoch: bigint): string {
    for (const [id, epochs] of this.epochs) {
      const index = epochs.indexOf(epoch);
      if (index !== -1) return `epoch ${index} of ${id}`;
    }
    return String(epoch);
  }
}

async function lastOffset({ logDirectory }: ScenarioNode): Promise<number> {
  return (await readMetadataRecords(logDirectory)).at(-1)?.offset ?? -1;
}

const noOpRecord = 20;
const partitionChangeRecord = 5;

interface PlainRecord {
  readonly apiKey: number;
  readonly message: { readonly topicId?: string; readonly partitionId?: number };
}

/** Sorts the records of a decision that spans several topics, because their order is arbitrary. */
function inOrder(records: readonly PlainRecord[]): PlainRecord[] {
  const ordered: PlainRecord[] = [];
  for (let i = 0; i < records.length; ) {
    let end = i + 1;
    while (records[i]?.apiKey === partitionChangeRecord && records[end]?.apiKey === partitionChangeRecord) end++;
    ordered.push(...records.slice(i, end).sort((a, b) => keyOf(a).localeCompare(keyOf(b))));
    i = end;
  }
  return ordered;
}

function keyOf({ message }: PlainRecord): string {
  return `${message.topicId}-${message.partitionId}`;
}

function isOfScenario({ apiKey, message }: ReadRecord): boolean {
  if (apiKey === noOpRecord) return false;
  return message.brokerId !== 1 && message.controllerId !== 1;
}

export interface Transcript {
  readonly told: readonly unknown[];
  readonly records: readonly unknown[];
}

/** Runs a scenario, and removes its brokers so that the next one starts clean. */
export async function runScenario(
  scenario: (teller: ControllerScenario) => Promise<void>,
  node: ScenarioNode,
): Promise<Transcript> {
  const teller = await ControllerScenario.begin(node);
  try {
    await scenario(teller);
    return { told: [...teller.told], records: await teller.records() };
  } finally {
    await teller.forget();
    teller.close();
  }
}
