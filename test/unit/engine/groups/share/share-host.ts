import { decodeGroupRecord, encodeGroupRecord, type GroupRecord } from '#engine/groups/group-records.ts';
import { GroupMachine } from '#engine/groups/machine.ts';
import type { ServedShareGroup } from '#engine/groups/share/served-share-group.ts';
import type { StateJob } from '#engine/groups/share/state-jobs.ts';
import type { GroupEffect } from '#engine/groups/types.ts';
import type { GroupCall, GroupReplies } from '#engine/protocol/group-calls.ts';
import { type StateOutcome, stateResult } from '#engine/protocol/share-state.ts';
import { consumerConfig, defaultSettings, FakeGroupTopics } from '../../../../support/clients/fake-group-topics.ts';
import { MemoryLogger } from '../../../../support/worlds/memory-logger.ts';

const config = {
  minSessionTimeoutMs: 1,
  maxSessionTimeoutMs: 60_000,
  initialRebalanceDelayMs: 0,
  maxSize: 10,
  offsetMetadataMaxLength: 10,
  commitTimeoutMs: 5000,
  offsetsRetentionMs: 60_000,
  keepsOffsetsWithRecords: false,
  retentionCheckIntervalMs: 60_000,
};

type Append = Extract<GroupEffect, { kind: 'append' }>;

/**
 * A group state machine with share group `g`, a log and share coordinators. The test controls when they complete work.
 */
export class ShareHost {
  readonly topics = new FakeGroupTopics();
  readonly own = new Map([['share.assignment.interval.ms', '0']]);
  readonly log: GroupRecord[] = [];
  readonly appends: Append[] = [];
  readonly jobs: StateJob[] = [];
  /** The state at the share coordinators, by `topic-partition`. */
  readonly states = new Map<string, { stateEpoch: number; startOffset: number }>();
  readonly pending = new Map<number, (reply: never) => void>();
  now = { monotonicMs: 0, wallMs: 1_000_000 };
  machine = this.load();
  private calls = 0;

  get served(): ServedShareGroup | undefined {
    return this.machine.batched.get('g') as ServedShareGroup | undefined;
  }

  /** Loads a new state machine from the log. */
  load(): GroupMachine {
    const machine = new GroupMachine({
      logger: new MemoryLogger(),
      topics: this.topics,
      config: () => config,
      consumerConfig: () => consumerConfig,
      newUuid: () => '',
      newMemberId: () => '',
      count: () => {},
      settings: () => ({ ...defaultSettings, own: this.own }),
    });
    for (const [offset, record] of this.log.entries()) {
      const { key, value } = encodeGroupRecord(record);
      machine.replay(decodeGroupRecord(key, value)!, offset, null);
    }
    machine.loaded(this.now);
    return machine;
  }

  /** Another coordinator takes over. Returns the jobs of the old one, which may still reach the share coordinators. */
  restart(): StateJob[] {
    this.appends.length = 0;
    this.pending.clear();
    this.machine = this.load();
    const jobs = this.jobs.splice(0);
    this.take();
    return jobs;
  }

  send<C extends GroupCall>(call: C, onResponse: (reply: GroupReplies[C['api']]) => void = () => {}): void {
    this.pending.set(++this.calls, onResponse);
    this.machine.call(call, this.calls, this.now);
    this.take();
  }

  /** Commits records until the call has a response. With `withJobs`, the share coordinators do their work too. */
  ask<C extends GroupCall>(call: C, withJobs = true): GroupReplies[C['api']] {
    let reply: GroupReplies[C['api']] | undefined;
    this.send(call, (given) => {
      reply = given;
    });
    this.settle(withJobs);
    return reply!;
  }

  settle(withJobs = true): void {
    while (this.appends.length > 0 || (withJobs && this.jobs.length > 0)) {
      if (this.appends.length > 0) this.endAppend();
      else this.endJob();
    }
  }

  endAppend(code = 0): void {
    const { id, records } = this.appends.shift()!;
    this.machine.appended(id, code, this.log.length, this.now);
    if (code === 0) this.log.push(...records);
    this.take();
  }

  /** `codeOf` returns a partition's error code, or 0. */
  endJob(codeOf: (partition: number) => number = () => 0): void {
    const job = this.jobs.shift()!;
    const failures = new Map<string, Map<number, StateOutcome>>();
    for (const { key, start } of job.steps) {
      const [code, name] = [codeOf(key.partition), `${this.topics.nameOf(key.topicId)}-${key.partition}`];
      if (code !== 0)
        failures.set(key.topicId, (failures.get(key.topicId) ?? new Map()).set(key.partition, stateResult(code)));
      else if (start === undefined) this.states.delete(name);
      else this.states.set(name, start);
    }
    this.machine.call({ api: 'shareStateDone', job, failures }, 0, this.now);
    this.take();
  }

  pass(ms: number): void {
    this.now = { monotonicMs: this.now.monotonicMs + ms, wallMs: this.now.wallMs + ms };
    this.machine.advance(this.now);
    this.take();
  }

  take(): void {
    for (const effect of this.machine.takeEffects()) {
      if (effect.kind === 'append') this.appends.push(effect);
      else if (effect.kind === 'send') this.jobs.push(effect.message as StateJob);
      else {
        const onResponse = this.pending.get(effect.waiter);
        if (onResponse === undefined) throw new Error('a call gets two responses');
        this.pending.delete(effect.waiter);
        onResponse(effect.reply as never);
      }
    }
  }
}

const noTags = { unknownTaggedFields: [] };

export const shareCalls = {
  beat: (memberId: string, memberEpoch: number, subscribedTopicNames: string[] | null = null) => ({
    api: 'shareHeartbeat' as const,
    request: { groupId: 'g', memberId, memberEpoch, rackId: null, subscribedTopicNames, ...noTags },
    caller: { clientId: 'c', clientHost: '/h', version: 1 },
  }),
  alter: (topicName: string, indexes: readonly number[], startOffset: bigint) => ({
    api: 'alterShareOffsets' as const,
    request: {
      groupId: 'g',
      topics: [
        {
          topicName,
          partitions: indexes.map((partitionIndex) => ({ partitionIndex, startOffset, ...noTags })),
          ...noTags,
        },
      ],
      ...noTags,
    },
  }),
  deleteOffsets: (topicName: string) => ({
    api: 'deleteShareOffsets' as const,
    request: { groupId: 'g', topics: [{ topicName, ...noTags }], ...noTags },
  }),
  deleteGroup: () => ({ api: 'deleteGroups' as const, groupIds: ['g'] }),
};
