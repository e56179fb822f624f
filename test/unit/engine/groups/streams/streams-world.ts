/** A group state machine with its log, topics and clock, and the stream threads of one application. */
import assert from 'node:assert/strict';
import { decodeGroupRecord, encodeGroupRecord } from '#engine/groups/group-records.ts';
import { GroupMachine } from '#engine/groups/machine.ts';
import { assignTasks } from '#engine/groups/streams/sticky.ts';
import { inRole, partitionOf, type StreamsTask, subtopologyOf } from '#engine/groups/streams/tasks.ts';
import type { GroupEffect } from '#engine/groups/types.ts';
import { brokerKeys } from '#engine/metadata/config/definitions.ts';
import { parseValues } from '#engine/metadata/config/values.ts';
import * as commitCodec from '#engine/protocol/generated/offset-commit-request.js';
import * as beatCodec from '#engine/protocol/generated/streams-group-heartbeat-request.js';
import type { GroupCall, GroupReplies } from '#engine/protocol/group-calls.ts';
import { Reader } from '#engine/protocol/reader.ts';
import { Writer } from '#engine/protocol/writer.ts';
import { consumerConfig, FakeGroupTopics } from '../../../../support/clients/fake-group-topics.ts';
import { reading, type StreamsHeartbeat, StreamsThread } from '../../../../support/clients/streams-threads.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';

interface Codec<Given, Whole> {
  encode(writer: Writer, message: Given, version: number): void;
  decode(reader: Reader, version: number): Whole;
}

/** Fills in a request's default fields. */
export function withDefaults<Given, Whole>(
  codec: Codec<Given, Whole>,
  request: NoInfer<Given>,
  version: number,
): Whole {
  const writer = new Writer();
  codec.encode(writer, request, version);
  return codec.decode(new Reader(writer.toBytes()), version);
}

const dayMs = 86_400_000;
const groupConfig = {
  minSessionTimeoutMs: 1,
  maxSessionTimeoutMs: dayMs,
  initialRebalanceDelayMs: 0,
  maxSize: 10,
  offsetMetadataMaxLength: 10,
  commitTimeoutMs: 5000,
  offsetsRetentionMs: dayMs,
  keepsOffsetsWithRecords: false,
  retentionCheckIntervalMs: dayMs,
};
const broker = parseValues(
  brokerKeys,
  new Map([
    ['process.roles', 'broker'],
    ['node.id', '1'],
    ['controller.listener.names', 'CONTROLLER'],
    ['group.streams.topology.description.plugin.class', 'any'],
  ]),
);

type Response = GroupReplies['streamsHeartbeat']['response'];

export class StreamsWorld {
  readonly topics = new FakeGroupTopics();
  /** The group's own configs. */
  readonly configs = new Map([
    ['streams.initial.rebalance.delay.ms', '0'],
    ['streams.assignment.interval.ms', '0'],
  ]);
  /** Subtopology 0 has a store, and 1 has none. */
  topology = { subtopologies: [reading('0', ['in'], 'changes'), reading('1', ['other'])] };
  /** The appends and background jobs that are held back while `isHolding` is set. */
  readonly held: Exclude<GroupEffect, { kind: 'response' }>[] = [];
  isHolding = false;
  machine: GroupMachine;
  nowMs = 0;
  private log: { key: Uint8Array; value: Uint8Array | null }[] = [];
  private readonly waiters: ((reply: never) => void)[] = [];

  constructor(stateful = 4, stateless = 2) {
    for (const [name, count] of Object.entries({ in: stateful, changes: stateful, other: stateless }))
      this.topics.set(name, count);
    this.machine = this.start();
  }

  get now() {
    return { monotonicMs: this.nowMs, wallMs: 1_000_000 + this.nowMs };
  }

  /** Fails over to a new coordinator, which loads the log. In-flight appends are lost. */
  restart(isCompacted = false): void {
    this.machine.unload(this.now);
    this.settle();
    this.held.length = 0;
    const last = new Map(this.log.map((record) => [record.key.join(), record]));
    if (isCompacted) this.log = this.log.filter((record) => last.get(record.key.join()) === record && record.value);
    this.machine = this.start();
  }

  private start(): GroupMachine {
    const machine = new GroupMachine({
      logger: new MemoryLogger(),
      topics: this.topics,
      newUuid: () => 'id',
      newMemberId: () => 'id',
      config: () => groupConfig,
      consumerConfig: () => consumerConfig,
      count: () => {},
      settings: () => ({ own: this.configs, broker }),
    });
    for (const [offset, { key, value }] of this.log.entries())
      machine.replay(decodeGroupRecord(key, value)!, offset, null);
    machine.loaded(this.now);
    return machine;
  }

  pass(ms: number): void {
    this.nowMs += ms;
    this.machine.advance(this.now);
    this.settle();
  }

  /** Completes the oldest held append with this error code, or runs the oldest held job. */
  release(code = 0): void {
    this.applyEffect(this.held.shift()!, code);
    this.settle();
  }

  private applyEffect(effect: StreamsWorld['held'][number], code: number): void {
    if (effect.kind === 'append') {
      const offset = this.log.length;
      for (const record of code === 0 ? effect.records : []) {
        const { key, value } = encodeGroupRecord(record);
        this.log.push({ key: new Uint8Array(key), value: value && new Uint8Array(value) });
      }
      this.machine.appended(effect.id, code, offset, this.now);
    } else {
      assert.ok(effect.message.kind === 'assignTasks');
      const { groupId, job } = effect.message;
      const targets = code === 0 ? assignTasks(job.input) : null;
      this.machine.call({ api: 'tasksAssigned', groupId, job, targets }, -1, this.now);
    }
  }

  private settle(): void {
    for (let effects = this.machine.takeEffects(); effects.length > 0; effects = this.machine.takeEffects()) {
      for (const effect of effects) {
        if (effect.kind === 'response') this.waiters[effect.waiter]!(effect.reply as never);
        else if (this.isHolding || effect.kind === 'send') this.held.push(effect);
        else this.applyEffect(effect, 0);
      }
    }
  }

  send<C extends GroupCall>(call: C, onResponse: (reply: GroupReplies[C['api']]) => void): void {
    this.machine.call(call, this.waiters.push(onResponse) - 1, this.now);
    this.settle();
  }

  /** Returns the response to a call that completes immediately. */
  call<C extends GroupCall>(call: C): GroupReplies[C['api']] {
    let response: GroupReplies[C['api']] | undefined;
    this.send(call, (reply) => (response = reply));
    assert.ok(response !== undefined, `${call.api} has no response`);
    return response;
  }

  heartbeatOf(request: StreamsHeartbeat, version = 1) {
    const caller = { clientId: 'c', clientHost: '/127.0.0.1', version };
    return { api: 'streamsHeartbeat', request: withDefaults(beatCodec, request, version), caller } as const;
  }

  /** The first letter of the member ID identifies the process. */
  thread(memberId: string, instanceId: string | null = null): StreamsThread {
    return new StreamsThread(
      { groupId: 'g', memberId, instanceId },
      { topology: this.topology, processId: memberId[0]! },
    );
  }

  /** Sends the thread's heartbeat and applies the response. */
  beat(thread: StreamsThread, more: StreamsHeartbeat = {}, version = 1): Response {
    const { response } = this.call(this.heartbeatOf({ ...thread.heartbeat(), ...more }, version));
    if (response.errorCode === undefined) thread.hear(response);
    thread.follow();
    return response;
  }

  /** Sends enough heartbeats for tasks to be reassigned. */
  rounds(...threads: StreamsThread[]): void {
    for (let round = 0; round < 5; round++)
      for (const thread of threads) assert.equal(this.beat(thread).errorCode, undefined);
  }

  /** Commits an offset for each active task that has a store. */
  commit({ identity, epoch, tasks }: StreamsThread, committedOffset: bigint): void {
    const own = inRole(tasks, 'active').filter((task) => subtopologyOf(task) === '0');
    const partitions = own.map((task) => ({ partitionIndex: partitionOf(task), committedOffset }));
    const given = { groupId: 'g', memberId: identity.memberId, generationIdOrMemberEpoch: epoch };
    const request = withDefaults(commitCodec, { ...given, topics: [{ name: 'in', partitions }] }, 9);
    this.send({ api: 'offsetCommit', request, version: 9 }, () => {});
  }

  describe() {
    return this.call({ api: 'streamsDescribe', groupIds: ['g'], withDescription: true })[0]!;
  }
}

/** The heartbeat fields for standby or warm-up tasks that are `lag` records behind. */
export function lagging(lag: number, ...tasks: StreamsTask[]): StreamsHeartbeat {
  const at = (offset: bigint) =>
    tasks.map((task) => ({ subtopologyId: subtopologyOf(task), partition: partitionOf(task), offset }));
  return { taskOffsets: at(1_000_000n - BigInt(lag)), taskEndOffsets: at(1_000_000n) };
}

/** Formats a thread's tasks, as in `0_0 0_1 standby:0_2`. */
export function shown({ tasks }: StreamsThread): string {
  return Array.from(tasks, ([task, role]) => (role === 'active' ? task : `${role}:${task}`))
    .sort()
    .join(' ');
}
