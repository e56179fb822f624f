import { inRole, isSameMap, partitionOf, subtopologyOf } from '#engine/groups/streams/tasks.ts';
import { errorCode, errorName } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import type { StreamsGroupHeartbeatResponse } from '#engine/protocol/generated/streams-group-heartbeat-response.js';
import { reading, type StreamsHeartbeat, StreamsThread } from '../../support/clients/streams-threads.ts';
import { InvariantViolated } from '../checkers/checker.ts';
import { commitOffsets } from './group-commits.ts';
import { MemberProcess, type ProcessOptions } from './member-process.ts';
import { dataTopic } from './records.ts';

/** Events that occur only in seeds with streams groups. */
export const streamsPaths = ['a member has a standby task', 'a task becomes active after it has warmed up'] as const;

/** The brokers' session timeout, as measured by the fastest clock. */
const shortestSessionMs = 1_500 / 2;
const statelessTasks = 3;
/** The broker creates the changelog and the repartition topic. */
const topology = {
  subtopologies: [
    { ...reading('0', [dataTopic], 'changes'), repartitionSinkTopics: ['between'] },
    { ...reading('1', []), repartitionSourceTopics: [{ name: 'between', partitions: statelessTasks }] },
  ],
};

/** A thread of Kafka Streams (KIP-1071). Some threads of a group share a process id. */
export class StreamsProcess extends MemberProcess {
  private readonly thread: StreamsThread;
  /** The member's session cannot expire before this time. */
  private safeUntilMs = 0;

  constructor(options: ProcessOptions) {
    super(options);
    const { group, clientId, instanceId, random } = options;
    this.memberId = `member-of-${clientId}`;
    const identity = { groupId: group.id, memberId: this.memberId, instanceId };
    this.thread = new StreamsThread(identity, { topology, processId: instanceId ?? `process${random.below(3)}` });
  }

  /** The member epoch once all of the group's tasks are running and none is moving. Otherwise -1. */
  get generation(): number {
    const roles = this.living.flatMap(({ thread }) => [...thread.tasks.values()]);
    const active = roles.filter((role) => role === 'active').length;
    const isWhole = active === this.options.group.partitions + statelessTasks && !roles.includes('warmup');
    return isWhole && this.thread.epoch > 0 ? this.thread.epoch : -1;
  }

  private get living(): StreamsProcess[] {
    return this.options.group.processes.filter(({ isOver }) => !isOver) as StreamsProcess[];
  }

  async run(): Promise<void> {
    const { random, instanceId } = this.options;
    const { thread } = this;
    await this.client.find();
    while (!this.isOver && !this.isLeaving) {
      await this.handleError(await this.sendHeartbeat());
      const partitions = inRole(thread.tasks, 'active').flatMap((task) =>
        subtopologyOf(task) === '0' ? [partitionOf(task)] : [],
      );
      if (partitions.length > 0)
        await commitOffsets(this.options, this.client, this.memberIn(thread.epoch), partitions);
      await this.client.sleep(50 + random.below(250));
    }
    thread.loseAll();
    await this.ask({ ...thread.identity, memberEpoch: instanceId === null || random.oneIn(2) ? -1 : -2 });
    this.end();
  }

  private ask(message: StreamsHeartbeat) {
    return this.client.ask<StreamsGroupHeartbeatResponse>(apiKey.StreamsGroupHeartbeat, 1, message);
  }

  /** @returns the error code of the response, null for no response. */
  private async sendHeartbeat(): Promise<number | null> {
    const { thread } = this;
    const { random, cluster } = this.options;
    const sentMs = cluster.world.scheduler.nowMs;
    const at = (offset: bigint) =>
      inRole(thread.tasks, 'warmup').map((task) => ({ subtopologyId: '0', partition: partitionOf(task), offset }));
    const offsets = { taskOffsets: at(random.oneIn(2) ? 9n : 0n), taskEndOffsets: at(9n) };
    const { response, isFresh } = await this.ask({ ...thread.heartbeat(), ...offsets });
    if (response?.errorCode !== 0) return response?.errorCode ?? null;
    thread.hear(response);
    if (isFresh) this.safeUntilMs = sentMs + shortestSessionMs;
    if (!isSameMap(thread.told, thread.tasks)) this.follow();
    this.check();
    return 0;
  }

  private follow(): void {
    const { thread } = this;
    const { coverage, trace } = this.options.cluster.world;
    for (const [task, role] of thread.told) {
      if (role === 'standby') coverage.count(streamsPaths[0]);
      if (role === 'active' && thread.tasks.get(task) === 'warmup') coverage.count(streamsPaths[1]);
    }
    thread.follow();
    trace.note(`${this.memberId} has ${[...thread.tasks].join(' ')} in epoch ${thread.epoch}`);
  }

  /** Checks that, among members with unexpired sessions, no task is active twice or assigned twice to a process. */
  private check(): void {
    const { nowMs } = this.options.cluster.world.scheduler;
    if (nowMs >= this.safeUntilMs) return;
    for (const { thread, memberId } of this.living.filter((other) => nowMs < other.safeUntilMs)) {
      const isBeside = thread.settings.processId === this.thread.settings.processId;
      for (const [task, role] of thread === this.thread ? [] : thread.tasks) {
        const own = this.thread.tasks.get(task);
        if ((own === 'active' && role === 'active') || (isBeside && own !== undefined))
          throw new InvariantViolated('one owner a task', `${this.memberId} and ${memberId} have task ${task}`);
      }
    }
  }

  private async handleError(code: number | null): Promise<void> {
    switch (code) {
      case 0:
      case errorCode.COORDINATOR_LOAD_IN_PROGRESS:
      // The coordinator may not know yet that the earlier process is gone.
      case errorCode.UNRELEASED_INSTANCE_ID:
        return;
      case null:
      case errorCode.NOT_COORDINATOR:
      case errorCode.COORDINATOR_NOT_AVAILABLE:
        return this.client.find();
      case errorCode.FENCED_INSTANCE_ID:
        return this.end();
      case errorCode.UNKNOWN_MEMBER_ID:
      case errorCode.FENCED_MEMBER_EPOCH:
      case errorCode.GROUP_ID_NOT_FOUND:
        return this.thread.loseAll();
      default:
        throw new Error(`${this.memberId} is told ${errorName(code)}`);
    }
  }
}
