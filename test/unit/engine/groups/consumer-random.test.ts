/**
 * Consumers join, leave, crash and change their subscriptions, while appends fail or time out and the state machine
 * restarts. No partition ever has two owners, a restart loses nothing, and every partition is eventually assigned.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAssignment, writeAssignment } from '#engine/groups/consumer/classic-protocol.ts';
import type { GroupMachine } from '#engine/groups/machine.ts';
import type { GroupConfig, GroupEffect, GroupMessage } from '#engine/groups/types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { GroupCall, GroupReplies } from '#engine/protocol/group-calls.ts';
import type { Moment } from '#engine/protocol/topic-machine.ts';
import { type FakeGroupTopics, idOf } from '../../../support/clients/fake-group-topics.ts';
import { SeededRandom } from '../../../support/samples/seeded-random.ts';
import { topicsOfPatterns } from './consumer-commands.ts';
import { subscription } from './group-scenario.ts';
import { MachineRun, runSeeds } from './machine-run.ts';

const config: GroupConfig = {
  minSessionTimeoutMs: 100,
  maxSessionTimeoutMs: 100_000,
  initialRebalanceDelayMs: 0,
  maxSize: 100,
  offsetMetadataMaxLength: 10,
  commitTimeoutMs: 300,
  offsetsRetentionMs: 1_000_000,
  keepsOffsetsWithRecords: false,
  retentionCheckIntervalMs: 1_000_000,
};
const noTags = { unknownTaggedFields: [] };
const failures = [errorCode.NOT_ENOUGH_REPLICAS, errorCode.MESSAGE_TOO_LARGE, errorCode.KAFKA_STORAGE_ERROR];
const fencing: readonly number[] = [
  errorCode.UNKNOWN_MEMBER_ID,
  errorCode.FENCED_MEMBER_EPOCH,
  errorCode.UNRELEASED_INSTANCE_ID,
  errorCode.FENCED_INSTANCE_ID,
  errorCode.GROUP_ID_NOT_FOUND,
];

interface Owned {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

interface Client {
  readonly instanceId: string | null;
  owned: readonly Owned[];
  waiter: number | null;
  heardAtMs: number;
  next(): GroupCall;
  /** The client's leave request, or null if it is not a member. */
  last(random: SeededRandom): GroupCall | null;
  learn(reply: object, nowMs: number): void;
  restarted(): void;
}

/**
 * A client that follows the protocol: it drops partitions as soon as it must, and reports that with its next heartbeat.
 */
class Consumer implements Client {
  readonly id: string;
  readonly instanceId: string | null;
  epoch = 0;
  owned: readonly Owned[] = [];
  topics: readonly string[] = ['a'];
  pattern = '';
  /** Whether to resend all fields, because the last heartbeat was rejected or got no response. */
  sendsAllFields = true;
  waiter: number | null = null;
  heardAtMs = 0;

  constructor(id: string, instanceId: string | null) {
    this.id = id;
    this.instanceId = instanceId;
  }

  next(): GroupCall {
    if (this.epoch === 0) this.sendsAllFields = true;
    return this.beat(this.epoch);
  }

  last(random: SeededRandom): GroupCall {
    return this.beat(this.instanceId === null || random.oneIn(2) ? -1 : -2);
  }

  learn(reply: GroupReplies['consumerHeartbeat'], nowMs: number): void {
    const { errorCode: code = 0, memberEpoch = 0, assignment } = reply;
    this.sendsAllFields = code !== 0;
    if (code === 0) {
      this.heardAtMs = nowMs;
      this.epoch = memberEpoch;
      const told = assignment?.topicPartitions as readonly Owned[] | undefined;
      if (told !== undefined) this.owned = told;
    } else if (fencing.includes(code)) {
      this.epoch = 0;
      this.owned = [];
    }
  }

  /** The last request will never get a response. */
  restarted(): void {
    this.sendsAllFields = true;
  }

  private beat(memberEpoch: number): GroupCall {
    const { id, instanceId, topics, pattern, owned } = this;
    const all = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: [...topics], subscribedTopicRegex: pattern };
    const nothing = { rebalanceTimeoutMs: -1, subscribedTopicNames: null, subscribedTopicRegex: null };
    const topicPartitions = owned.map(({ topicId, partitions }) => ({
      topicId,
      partitions: [...partitions],
      ...noTags,
    }));
    const request = {
      ...(this.sendsAllFields ? all : nothing),
      groupId: 'g',
      memberId: id,
      memberEpoch,
      instanceId,
      rackId: null,
      serverAssignor: null,
      topicPartitions,
      ...noTags,
    };
    const caller = { clientId: 'c', clientHost: '/127.0.0.1', version: 1 };
    return { api: 'consumerHeartbeat', request, caller, patternFault: null };
  }
}

/** A classic protocol client that subscribes to topic a, and revokes all its partitions before rejoining. */
class ClassicConsumer implements Client {
  readonly instanceId = null;
  owned: readonly Owned[] = [];
  waiter: number | null = null;
  heardAtMs = 0;
  /**
   * Set after a downgrade to a classic group. As in Apache Kafka, the downgrade records the target assignment rather
   * than the current one, so this member may share partitions with another until it rejoins.
   */
  isBehind = false;
  private readonly topics: FakeGroupTopics;
  private memberId = '';
  private generationId = -1;
  private nextApi: 'joinGroup' | 'syncGroup' | 'heartbeat' = 'joinGroup';
  private members: readonly string[] = [];

  constructor(topics: FakeGroupTopics) {
    this.topics = topics;
  }

  next(): GroupCall {
    const { memberId, generationId } = this;
    const identity = { groupId: 'g', memberId, generationId, groupInstanceId: null, ...noTags };
    const protocolType = 'consumer';
    if (this.nextApi === 'heartbeat') return { api: 'heartbeat', request: identity };
    if (this.nextApi === 'syncGroup') {
      const assignments = this.members.map((member, index) => {
        const partitions = [0, 1, 2, 3].filter((partition) => partition % this.members.length === index);
        const assignment = writeAssignment(new Map([[idOf('a'), partitions]]), 0, this.topics);
        return { memberId: member, assignment, ...noTags };
      });
      return { api: 'syncGroup', request: { ...identity, protocolType, protocolName: 'range', assignments } };
    }
    this.owned = [];
    const protocols = [{ name: 'range', metadata: subscription(['a']), ...noTags }];
    const times = { sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 60_000 };
    const request = { ...identity, ...times, protocolType, protocols, reason: null };
    return { api: 'joinGroup', request, caller: { clientId: 'c', clientHost: '/127.0.0.1', version: 9 } };
  }

  last(): GroupCall | null {
    const { memberId } = this;
    if (memberId === '') return null;
    const members = [{ memberId, groupInstanceId: null, reason: null, ...noTags }];
    return { api: 'leaveGroup', request: { groupId: 'g', memberId: '', members, ...noTags } };
  }

  learn(reply: object, nowMs: number): void {
    const { errorCode: code = 0, ...told } = reply as GroupReplies['joinGroup'] & GroupReplies['syncGroup'];
    if (code === 0) {
      this.heardAtMs = nowMs;
      if (this.nextApi === 'joinGroup') {
        this.isBehind = false;
        this.memberId = told.memberId!;
        this.generationId = told.generationId!;
        this.members = (told.members ?? []).map(({ memberId }) => memberId!);
        this.nextApi = 'syncGroup';
      } else if (this.nextApi === 'syncGroup') {
        this.owned = readAssignment(told.assignment as Uint8Array, this.topics)!.partitions;
        this.nextApi = 'heartbeat';
      }
    } else if (code === errorCode.MEMBER_ID_REQUIRED) this.memberId = told.memberId!;
    else if (code === errorCode.UNKNOWN_MEMBER_ID) {
      this.memberId = '';
      this.owned = [];
      this.nextApi = 'joinGroup';
    } else if (code === errorCode.REBALANCE_IN_PROGRESS || code === errorCode.ILLEGAL_GENERATION) {
      this.nextApi = 'joinGroup';
    }
  }

  restarted(): void {}
}

class Run extends MachineRun {
  readonly random: SeededRandom;
  readonly held: (Extract<GroupEffect, { kind: 'append' }> & { readonly atMs: number })[] = [];
  readonly consumers = new Set<Client>();
  readonly asked = new Map<number, Client>();
  private readonly wanted: GroupMessage[] = [];
  machine: GroupMachine;

  constructor(seed: number) {
    super();
    this.random = new SeededRandom(seed);
    this.topics.set('a', 4);
    this.topics.set('b', 3);
    this.machine = this.start();
  }

  start(committed?: number): GroupMachine {
    return this.load({ config: () => config }, committed);
  }

  step(): void {
    const { random } = this;
    const kind = random.below(20);
    if (kind < 10) this.act();
    else if (kind < 12) this.advanceTime(random.below(2000));
    else if (kind < 18) this.decide(true);
    else if (kind < 19) this.resolve();
    else if (random.oneIn(5)) this.restart();
    this.settle();
  }

  /** Runs without further failures, so every partition must get an owner. */
  finish(): void {
    this.decide(false);
    for (let round = 0; round < 60; round++) {
      for (const consumer of this.consumers) this.beat(consumer);
      while (this.held.length > 0) this.decide(false);
      this.resolve();
      this.advanceTime(4000);
    }
    const group = this.machine.batched.get('g')?.group ?? this.machine.groups.get('g');
    if (this.consumers.size === 0) return;
    assert.equal(group?.state, 'Stable');
    const subscribed = [...this.consumers].flatMap((client) => {
      return client instanceof Consumer ? [...client.topics, ...(client.pattern ? ['a'] : [])] : ['a'];
    });
    for (const name of new Set(subscribed)) {
      const read = [...this.consumers].flatMap(({ owned }) => owned.filter(({ topicId }) => topicId === idOf(name)));
      const count = read.reduce((sum, { partitions }) => sum + partitions.length, 0);
      assert.equal(count, this.topics.find(name)!.partitions, `readers of ${name}`);
    }
    this.compareWithLog();
  }

  private act(): void {
    const { random } = this;
    const consumers = [...this.consumers];
    if (consumers.length === 0 || (consumers.length < 5 && random.oneIn(8))) {
      if (random.oneIn(3)) {
        this.consumers.add(new ClassicConsumer(this.topics));
        return;
      }
      const instanceId = random.oneIn(3) ? `i${random.below(2)}` : null;
      const isTaken = consumers.some((one) => one.instanceId !== null && one.instanceId === instanceId);
      if (!isTaken) this.consumers.add(new Consumer(`m${++this.ids}`, instanceId));
      return;
    }
    const consumer = consumers[random.below(consumers.length)]!;
    if (consumer.waiter !== null) return;
    switch (random.below(16)) {
      case 0:
        this.leave(consumer);
        return;
      case 1:
        if (!(consumer instanceof Consumer)) break;
        consumer.topics = [['a'], ['b'], ['a', 'b'], []][random.below(4)]!;
        consumer.pattern = consumer.topics.length === 0 || random.oneIn(4) ? '[a]' : '';
        consumer.sendsAllFields = true;
        break;
      case 2:
        if (random.oneIn(3)) this.topics.set('b', this.topics.find('b')!.partitions + 1);
        break;
      default:
    }
    this.beat(consumer);
  }

  /** A client leaves, or crashes without a request. */
  private leave(client: Client): void {
    this.consumers.delete(client);
    client.owned = [];
    const call = client.last(this.random);
    if (call !== null && this.random.oneIn(2)) this.call(client, call);
  }

  private beat(client: Client): void {
    if (client.waiter === null) this.call(client, client.next());
  }

  private call(consumer: Client, call: GroupCall): void {
    const waiter = ++this.ids;
    consumer.waiter = waiter;
    this.asked.set(waiter, consumer);
    this.machine.call(call, waiter, this.now);
    this.settle();
  }

  /** Advances time while live clients keep sending heartbeats. */
  private advanceTime(ms: number): void {
    this.advance(ms);
    for (const consumer of this.consumers) {
      if (this.nowMs < consumer.heardAtMs + 10_000) continue;
      for (let tries = 0; tries < 10 && this.nowMs >= consumer.heardAtMs + 10_000; tries++) {
        while (this.held.length > 0) this.decide(false);
        this.beat(consumer);
        while (this.held.length > 0) this.decide(false);
        if (consumer.waiter !== null) break;
      }
    }
  }

  /** Completes the oldest append, sometimes with an error. */
  private decide(mayFail: boolean): void {
    this.machine.tailCommitted(this.now);
    this.settle();
    const append = this.held.shift();
    if (append === undefined) return;
    if (mayFail && this.random.oneIn(12)) {
      this.machine.appended(append.id, failures[this.random.below(failures.length)]!, -1, this.now);
    } else {
      const baseOffset = this.log.length;
      this.log.push(...append.records);
      if (append.records.some(({ kind, value }) => kind === 'groupEpoch' && value === null)) {
        for (const client of this.consumers) if (client instanceof ClassicConsumer) client.isBehind = true;
      }
      this.machine.appended(append.id, 0, baseOffset, this.now);
    }
    this.settle();
  }

  private resolve(): void {
    for (const message of this.wanted.splice(0)) {
      assert.ok(message.kind === 'resolvePatterns');
      const { groupId } = message;
      const found = topicsOfPatterns(message.patterns, this.topics);
      this.machine.call({ api: 'patternsResolved', groupId, version: this.topics.version, found }, -1, this.now);
      this.settle();
    }
  }

  /** Restarts from the log, with or without the append in flight. */
  private restart(): void {
    if (this.held.length === 0) this.compareWithLog();
    const committed = this.log.length;
    if (this.random.oneIn(2)) for (const { records } of this.held) this.log.push(...records);
    this.held.length = 0;
    this.wanted.length = 0;
    this.asked.clear();
    for (const consumer of this.consumers) {
      if (consumer.waiter !== null) consumer.restarted();
      consumer.waiter = null;
    }
    this.machine = this.start(committed);
  }

  private compareWithLog(): void {
    assert.deepEqual(described(this.start(), this.now), described(this.machine, this.now));
  }

  protected settle(): void {
    for (const effect of this.machine.takeEffects()) {
      if (effect.kind === 'send') this.wanted.push(effect.message);
      else if (effect.kind === 'append') this.held.push({ ...effect, atMs: this.nowMs });
      else {
        const consumer = this.asked.get(effect.waiter);
        assert.ok(consumer !== undefined, 'two responses, or a response without a request');
        this.asked.delete(effect.waiter);
        consumer.waiter = null;
        if (!this.consumers.has(consumer)) continue;
        consumer.learn(effect.reply, this.nowMs);
        this.check();
      }
    }
  }

  private check(): void {
    const readers = new Set<string>();
    for (const client of this.consumers) {
      if (client instanceof ClassicConsumer && client.isBehind) continue;
      const { owned } = client;
      for (const { topicId, partitions } of owned) {
        for (const partition of partitions) {
          const place = `${topicId}-${partition}`;
          assert.ok(!readers.has(place), `${place} has two readers`);
          readers.add(place);
        }
      }
    }
  }
}

function described(machine: GroupMachine, now: Moment): unknown {
  machine.call({ api: 'consumerDescribe', groupIds: ['g'] }, 0, now);
  const [response] = machine.takeEffects().filter(({ kind }) => kind === 'response');
  assert.ok(response?.kind === 'response');
  const [group] = response.reply as GroupReplies['consumerDescribe'];
  return {
    ...group,
    errorMessage: null,
    members: group!.members?.toSorted((one, other) => (one.memberId! < other.memberId! ? -1 : 1)),
  };
}

test('under random actions and failures, each partition has at most one owner and eventually gets one', () => {
  runSeeds(120, (seed) => new Run(seed));
});
