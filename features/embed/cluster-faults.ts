import type { Client } from '#client/client.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { NoResponse } from '#client/errors.ts';
import { wallMs } from '#client/timers.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { AddedFault } from './added-fault.ts';
import { announceAdvance, forgetClock } from './advanced-clocks.ts';
import type { BrokerClock, ExpelOptions, FaultRule, Faults, MoveOptions } from './fault-types.ts';
import type { FaultDirectory, FaultState } from './faults/fault-directory.ts';
import { FieldReader } from './faults/field-reader.ts';
import { coordinatorPartition, moveLeader } from './faults/leaders.ts';
import { expelMember, fenceProducer, forceRebalance } from './faults/members.ts';
import { pendingAbort, pendingIsrExpansion } from './faults/pending-effects.ts';
import { checkRule } from './faults/rule.ts';
import type { Member } from './member.ts';
import { connectClient, waitForMetadataPropagation, waitUntil } from './talk.ts';

/** Bounded because every client request is matched against all rules. */
const maxRules = 1000;
/** A hundred years, which keeps all times far below what a timestamp can hold. */
const maxOffsetMs = 100 * 365 * 86_400_000;

/** Longer than the broker session timeout, after which the controller fences a broker in any case. */
const agreementTimeoutMs = 60_000;

/** The faults and the clock of an embedded cluster. */
export class ClusterFaults implements Faults, BrokerClock {
  private readonly nodes: readonly Member[];
  private readonly directory: FaultDirectory;
  /** The rules that were not removed by `clear`. */
  readonly added = new Map<number, AddedFault>();
  private lastId = 0;
  private isClosed = false;

  constructor(nodes: readonly Member[], directory: FaultDirectory) {
    this.nodes = nodes;
    this.directory = directory;
  }

  add(rule: FaultRule): AddedFault {
    const checked = checkRule(rule);
    const isLeft = ({ id, times }: FaultState['rules'][number]) =>
      times === undefined || this.directory.count(id) < times;
    const rules = this.directory.read().rules.filter(isLeft);
    if (rules.length >= maxRules) throw new RangeError(`there are ${maxRules} fault rules already; remove some`);
    const fault = new AddedFault(++this.lastId, this.directory);
    this.change({ rules: [...rules, { ...checked, id: fault.id }] });
    this.added.set(fault.id, fault);
    return fault;
  }

  clear(): void {
    if (this.directory.read().rules.length > 0) this.change({ rules: [] });
    for (const fault of this.added.values()) fault.remove();
    this.added.clear();
  }

  /** To be called before the nodes end, so that rules keep their counts. */
  close(): void {
    this.clear();
    forgetClock(this.nodes[0]!.clusterId);
    this.isClosed = true;
  }

  now(): number {
    return wallMs() + this.directory.read().offsetMs;
  }

  async advance(ms: number): Promise<void> {
    const { offsetMs } = this.directory.read();
    const stepMs = argumentsOf({ ms }).integer('ms', 0, maxOffsetMs - offsetMs);
    const applied = this.apply({ offsetMs: offsetMs + stepMs });
    announceAdvance(this.nodes[0]!.clusterId, stepMs);
    const nowMs = this.now();
    await applied;
    if (!this.hasMajority) return;
    // The abort markers may have to wait for a node that is down.
    const states =
      this.reachable.length === this.nodes.length ? ['Ongoing', 'PrepareEpochFence', 'PrepareAbort'] : ['Ongoing'];
    await this.untilAll((client, node) => pendingAbort(client, node, nowMs, states)).catch((error: unknown) => {
      // The helpers cannot connect to a listener with TLS or SASL, but the clock works there too.
      if (!(error instanceof NoResponse)) throw error;
      process.emitWarning(`advance cannot wait for transactions to time out: ${error.message}`);
    });
  }

  async moveLeader(topic: string, partition: number, options: MoveOptions = {}): Promise<number> {
    const given = argumentsOf({ topic, partition });
    const at = { topic: given.text('topic'), partition: given.integer('partition', 0) };
    return this.move(options, async () => at);
  }

  async moveCoordinator(group: string, options: MoveOptions = {}): Promise<number> {
    const groupId = argumentsOf({ group }).text('group');
    return this.move(options, (client) => coordinatorPartition(client, groupId));
  }

  async rebalance(group: string): Promise<void> {
    const groupId = argumentsOf({ group }).text('group');
    await using client = await this.connect();
    await using second = await this.connect();
    await forceRebalance(client, second, groupId);
  }

  async expel(group: string, options: ExpelOptions = {}): Promise<string> {
    const groupId = argumentsOf({ group }).text('group');
    const given = new FieldReader(options, 'expel', ['memberId', 'clientId']);
    const filter = { memberId: given.optionalText('memberId'), clientId: given.optionalText('clientId') };
    await using client = await this.connect();
    return await expelMember(client, groupId, filter);
  }

  async fenceProducer(transactionalId: string): Promise<void> {
    const id = argumentsOf({ transactionalId }).text('transactionalId');
    await using client = await this.connect();
    await fenceProducer(client, id);
  }

  async isolate(nodeId: number): Promise<void> {
    if (this.nodes.length === 1) throw new RangeError('nodeId: a single node has no others to be cut off from');
    const id = argumentsOf({ nodeId }).integer('nodeId', 1, this.nodes.length);
    this.change({ isolated: [...new Set([...this.directory.read().isolated, id])] });
    // Isolate the node itself last. The controller probes a disconnected broker, and would wait for the session timeout
    // if it could still reach it.
    for (const isLast of [false, true]) {
      await Promise.all(this.nodes.filter((node) => (node.id === id) === isLast).map((node) => node.refreshFaults()));
    }
    if (!this.hasMajority) return;
    await this.untilAll(async (client, node) => {
      const { brokers } = await client.call(apiKey.Metadata, { topics: [] }, { node });
      return brokers.some((broker) => broker.nodeId === id) ? `node ${node} has not fenced node ${id}` : undefined;
    });
  }

  async heal(): Promise<void> {
    await this.apply({ isolated: [] });
    await this.untilInSync();
  }

  /** Waits until the reachable nodes know each other, and are in the ISRs of their partitions. */
  private async untilInSync(): Promise<void> {
    if (!this.hasMajority) return;
    await waitForMetadataPropagation(this.reachable, []);
    const running = this.reachable.map(({ id }) => id);
    await this.untilAll((client, node) => pendingIsrExpansion(client, node, running));
  }

  private get hasMajority(): boolean {
    return 2 * this.reachable.length > this.nodes.length;
  }

  /** The running, non-isolated nodes, which are the only ones with current metadata. */
  get reachable(): Member[] {
    const { isolated } = this.directory.read();
    return this.nodes.filter(({ id, isRunning }) => isRunning && !isolated.includes(id));
  }

  private connect(): Promise<Client> {
    const addresses = this.reachable.map(({ address }) => address);
    if (addresses.length === 0) throw new Error('every node is stopped or isolated');
    return connectClient(addresses.join(','));
  }

  private async move(options: MoveOptions, find: (client: Client) => Promise<TopicPartition>): Promise<number> {
    const to = new FieldReader(options, 'a move', ['to']).optionalInteger('to', 1);
    await using client = await this.connect();
    const { topic, partition } = await find(client);
    // A node that was just started is still catching up.
    const running = this.reachable.map(({ id }) => id);
    if (this.hasMajority) await this.untilAll((own, node) => pendingIsrExpansion(own, node, running, topic));
    const leader = await moveLeader(client, { topic, partition }, to);
    await this.untilAll(async (own, node) => {
      const { topics } = await own.call(apiKey.Metadata, { topics: [{ name: topic }] }, { node });
      const known = topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === partition);
      return known?.leaderId === leader ? undefined : `node ${node} does not know the leader of ${topic}-${partition}`;
    });
    return leader;
  }

  private async untilAll(missing: (client: Client, node: number) => Promise<string | undefined>): Promise<void> {
    await Promise.all(
      this.reachable.map(async ({ id, address }) => {
        await using client = await connectClient(address);
        await waitUntil(() => missing(client, id), { timeoutMs: agreementTimeoutMs });
      }),
    );
  }

  private change(part: Partial<FaultState>): void {
    if (this.isClosed) throw new Error('the broker was stopped');
    this.directory.write({ ...this.directory.read(), ...part });
  }

  private async apply(part: Partial<FaultState>): Promise<void> {
    this.change(part);
    await Promise.all(this.nodes.map((node) => node.refreshFaults()));
  }
}

function argumentsOf(named: object): FieldReader {
  return new FieldReader(named, 'the arguments', Object.keys(named));
}
