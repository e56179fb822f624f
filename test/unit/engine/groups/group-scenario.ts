/**
 * A group state machine with clients, a clock and a log. It takes textual commands, and describes its effects as text.
 */
import assert from 'node:assert/strict';
import { assignPartitions } from '#engine/groups/consumer/assign/assignors.ts';
import { type GroupRecord, isKindRecord } from '#engine/groups/group-records.ts';
import type { LogStarts } from '#engine/groups/kept-offsets.ts';
import type { GroupMachine } from '#engine/groups/machine.ts';
import type { GroupConfig, GroupEffect, GroupEvent, GroupMessage } from '#engine/groups/types.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { DescribedGroup } from '#engine/protocol/generated/consumer-group-describe-response.js';
import type { ConsumerGroupHeartbeatResponse } from '#engine/protocol/generated/consumer-group-heartbeat-response.js';
import type { GroupCall, GroupReply } from '#engine/protocol/group-calls.ts';
import { consumerConfig } from '../../../support/clients/fake-group-topics.ts';
import {
  describedText as consumerGroupText,
  consumerRecordText,
  heartbeatText,
  topicsOfPatterns,
} from './consumer-commands.ts';
import { MachineRun } from './machine-run.ts';

const noTags = { unknownTaggedFields: [] };

/** What a client knows of its membership. */
interface Client {
  memberId: string;
  generationId: number;
  groupId: string;
  instanceId: string | null;
}

export type Words = Readonly<Record<string, string | undefined>>;

interface SentCall {
  readonly who: string;
  readonly call: GroupCall;
}

export class GroupScenario extends MachineRun {
  readonly lines: string[] = [];
  readonly clients = new Map<string, Client>();
  readonly counted: Partial<Record<GroupEvent, number>> = {};
  config: GroupConfig = {
    minSessionTimeoutMs: 6000,
    maxSessionTimeoutMs: 1_800_000,
    initialRebalanceDelayMs: 3000,
    maxSize: 1000,
    offsetMetadataMaxLength: 10,
    commitTimeoutMs: 5000,
    offsetsRetentionMs: 100_000,
    keepsOffsetsWithRecords: false,
    retentionCheckIntervalMs: 50_000,
  };
  consumerConfig = consumerConfig;
  /** Epochs of members of the consumer protocol, by name. */
  readonly epochs = new Map<string, number>();
  machine: GroupMachine;
  holds = false;
  /** What the leaders respond, and how often they were asked. */
  logStarts: LogStarts = new Map();
  logStartLookups = 0;
  private readonly held: Extract<GroupEffect, { kind: 'append' }>[] = [];
  private readonly jobs: Extract<GroupMessage, { kind: 'assign' }>[] = [];
  private readonly asked: SentCall[] = [];

  constructor() {
    super();
    this.machine = this.newMachine();
  }

  client(name: string): Client {
    let client = this.clients.get(name);
    if (client === undefined) {
      client = { memberId: '', generationId: -1, groupId: 'g', instanceId: null };
      this.clients.set(name, client);
    }
    return client;
  }

  call(who: string, call: GroupCall): void {
    this.asked.push({ who, call });
    this.machine.call(call, this.asked.length - 1, this.now);
    this.settle();
  }

  /** Completes the held appends, with the error `code` if it is given. */
  release(code = 0): void {
    this.holds = false;
    for (const append of this.held.splice(0)) this.appended(append, code);
    this.settle();
  }

  /** Immediately fails only the newest held append, as when it is too large for the log. */
  refuse(code: number): void {
    this.appended(this.held.pop()!, code);
    this.settle();
  }

  /** Restarts the state machine from the log. */
  restart(): void {
    this.held.length = 0;
    this.machine = this.newMachine();
    this.settle();
  }

  /** Fails over to a node that has the held appends, but does not know whether they are committed. */
  takeOver(): void {
    const committed = this.log.length;
    for (const { records } of this.held.splice(0)) this.log.push(...records);
    this.holds = false;
    this.machine = this.newMachine(committed);
    this.settle();
  }

  commitTail(): void {
    this.machine.tailCommitted(this.now);
    this.settle();
  }

  unload(): void {
    this.machine.unload(this.now);
    this.settle();
  }

  settle(): void {
    for (let effects = this.machine.takeEffects(); effects.length > 0; effects = this.machine.takeEffects()) {
      for (const effect of effects) {
        if (effect.kind === 'response') this.onResponse(effect.waiter, effect.reply);
        else if (effect.kind === 'send') this.sent(effect.message);
        else if (this.holds) {
          this.say(`log holds back ${effect.records.map(recordText).join(', ')}`);
          this.held.push(effect);
        } else this.appended(effect, 0);
      }
    }
  }

  private sent(message: GroupMessage): void {
    if (message.kind === 'findLogStarts') {
      this.logStartLookups += 1;
      this.machine.call({ api: 'logStartsFound', starts: this.logStarts }, -1, this.now);
      return;
    }
    const { groupId } = message;
    if (message.kind === 'assign') {
      this.say(`${groupId} wants targets of ${message.job.epoch}`);
      this.jobs.push(message);
      return;
    }
    if (message.kind !== 'resolvePatterns') throw new Error(`a scenario has no work of the kind ${message.kind}`);
    const found = topicsOfPatterns(message.patterns, this.topics);
    this.machine.call({ api: 'patternsResolved', groupId, version: this.topics.version, found }, -1, this.now);
  }

  /** Completes or fails the offloaded assignment jobs. */
  assigned(isDone: boolean): void {
    for (const { groupId, job } of this.jobs.splice(0)) {
      const targets = isDone ? assignPartitions(job.assignor, job.task) : null;
      this.machine.call({ api: 'targetsFound', groupId, job, targets }, -1, this.now);
    }
    this.settle();
  }

  say(text: string): void {
    this.lines.push(`${String(this.nowMs).padStart(7)} ${text}`);
  }

  private newMachine(committed?: number): GroupMachine {
    const options: Parameters<GroupScenario['load']>[0] = {
      config: () => this.config,
      newMemberId: () => `m${++this.ids}`,
      consumerConfig: () => this.consumerConfig,
      count: (event, times) => {
        this.counted[event] = (this.counted[event] ?? 0) + times;
      },
    };
    return this.load(options, committed);
  }

  private appended({ id, records }: Extract<GroupEffect, { kind: 'append' }>, code: number): void {
    const texts = records.map(recordText).join(', ');
    if (code === 0) {
      this.say(`log ${texts}`);
      this.machine.appended(id, 0, this.log.length, this.now);
      this.log.push(...records);
    } else {
      this.say(`log fails with ${nameOf(code)}: ${texts}`);
      this.machine.appended(id, code, -1, this.now);
    }
  }

  private onResponse(waiter: number, reply: GroupReply): void {
    const { who, call } = this.asked[waiter]!;
    const text = replyText(call, reply);
    this.say(`${who} ${text}`);
    if (call.api === 'consumerHeartbeat') {
      const { errorCode: code = 0, memberEpoch = 0 } = reply as { errorCode?: number; memberEpoch?: number };
      if (code === 0) this.epochs.set(who, Math.max(memberEpoch, 0));
    }
    if (call.api !== 'joinGroup') return;
    const joined = reply as { errorCode?: number; memberId?: string; generationId?: number };
    const client = this.client(who);
    if ((joined.errorCode ?? 0) === 0 || joined.errorCode === errorCode.MEMBER_ID_REQUIRED) {
      client.memberId = joined.memberId ?? '';
      client.generationId = joined.generationId ?? -1;
    }
  }
}

const names = new Map(Object.entries(errorCode).map(([name, code]) => [code as number, name]));

export function nameOf(code: number): string {
  const name = names.get(code);
  assert(name !== undefined, `no error has the code ${code}`);
  return name;
}

/** Bytes that are not text are left out. */
const text = (bytes: Uint8Array | undefined): string =>
  Buffer.from(bytes ?? [])
    .toString('latin1')
    .replaceAll(/[^ -~]+/g, '.');

function recordText(record: GroupRecord): string {
  if (record.kind === 'offset') {
    const { groupId, topic, partition, value } = record;
    return `${groupId}: ${topic}-${partition} ${value === null ? 'gone' : `= ${value.offset}`}`;
  }
  if (isKindRecord(record)) return `${record.groupId}: ${record.kind} ${record.part} ${record.of}`;
  if (record.kind !== 'group') return consumerRecordText(record);
  const { groupId, value } = record;
  if (value === null) return `${groupId} gone`;
  const members = (value.members ?? []).map(
    ({ memberId, assignment }) => `${memberId}:${text(assignment as Uint8Array)}`,
  );
  return `${groupId} generation ${value.generation} [${members.join(' ')}]`;
}

/** The fields of replies that are printed. */
interface ResponseFields {
  readonly errorCode?: number;
  readonly memberId?: string;
  readonly generationId?: number;
  readonly protocolName?: string;
  readonly leader?: string;
  readonly skipAssignment?: boolean;
  readonly assignment?: Uint8Array;
  readonly members: readonly { readonly memberId: string; readonly errorCode?: number }[];
  readonly topics: readonly ResponseTopic[];
}

interface ResponseTopic {
  readonly name: string;
  readonly partitions: readonly ResponsePartition[];
}

interface ResponsePartition {
  readonly partitionIndex: number;
  readonly committedOffset: bigint;
  readonly metadata: string;
  readonly errorCode?: number;
}

type Listed = { readonly groupId: string; readonly groupState: string; readonly errorCode?: number };

function replyText(call: GroupCall, reply: GroupReply): string {
  switch (call.api) {
    case 'describeGroups':
      return (reply as unknown as Described[]).map(describedText).join(' ');
    case 'listGroups': {
      const groups = (reply as unknown as Listed[]).map(({ groupId, groupState }) => `${groupId}:${groupState}`);
      return `groups [${groups.join(' ')}]`;
    }
    case 'consumerDescribe':
      return (reply as unknown as DescribedGroup[])
        .map((group) => (group.errorCode ? `${group.groupId} is no group of consumers` : consumerGroupText(group)))
        .join(' ');
    case 'deleteGroups':
      return `delete ${codes(reply as unknown as Listed[])}`;
    case 'offsetFetch':
      return (reply as unknown as ResponseFields[])
        .map(({ topics, errorCode: code }) =>
          code ? `fetch refused ${nameOf(code)}` : `offsets ${offsetsText(topics)}`,
        )
        .join(' ');
    default:
      return responseText(call.api, reply as unknown as ResponseFields);
  }
}

function responseText(api: GroupCall['api'], told: ResponseFields): string {
  const error = told.errorCode ? `refused ${nameOf(told.errorCode)}` : null;
  const topicCodes = (): string => told.topics.map(({ name, partitions }) => `${name} ${codes(partitions)}`).join(' ');
  switch (api) {
    case 'joinGroup':
      return error === null ? joinedText(told) : `join ${error}${told.memberId ? ` id ${told.memberId}` : ''}`;
    case 'syncGroup':
      return error === null ? `assigned '${text(told.assignment)}'` : `sync ${error}`;
    case 'leaveGroup':
      return error === null ? `left ${codes(told.members)}` : `leave ${error}`;
    case 'offsetCommit':
      return `commit ${topicCodes()}`;
    case 'offsetDelete':
      return error ?? `deleted ${topicCodes()}`;
    case 'consumerHeartbeat':
      return error ?? heartbeatText(told as unknown as ConsumerGroupHeartbeatResponse);
    default:
      return `${api} ${error ?? 'ok'}`;
  }
}

function joinedText({
  memberId,
  generationId,
  protocolName,
  leader = '',
  members = [],
  skipAssignment,
}: ResponseFields): string {
  const ids = members.map((one) => one.memberId);
  const part = ids.length > 0 ? `leads [${ids.join(' ')}]` : `follows ${leader}`;
  const skips = skipAssignment ? ' skips assignment' : '';
  return `joined as ${memberId} generation ${generationId} ${protocolName} ${part}${skips}`;
}

interface Described {
  readonly groupId: string;
  readonly groupState: string;
  readonly protocolData: string;
  readonly members: readonly { memberId: string; memberAssignment: Uint8Array }[];
}

function describedText({ groupId, groupState, protocolData, members = [] }: Described): string {
  const listed = members.map(({ memberId, memberAssignment }) => `${memberId}:${text(memberAssignment)}`);
  return `${groupId} is ${groupState}${protocolData ? ` ${protocolData}` : ''} [${listed.join(' ')}]`;
}

function codes(items: readonly { errorCode?: number }[]): string {
  return `[${items.map((item) => ((item.errorCode ?? 0) === 0 ? 'ok' : nameOf(item.errorCode!))).join(' ')}]`;
}

function offsetsText(topics: readonly ResponseTopic[]): string {
  const parts = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, committedOffset, metadata, errorCode: code }) => {
      const note = metadata === '' ? '' : `(${metadata})`;
      return `${name}-${partitionIndex}=${code ? nameOf(code) : committedOffset}${note}`;
    }),
  );
  return `[${parts.join(' ')}]`;
}

/** A subscription of version 0. */
export function subscription(topics: readonly string[]): Uint8Array {
  const parts = [Buffer.from([0, 0, 0, 0, 0, topics.length])];
  for (const topic of topics) parts.push(Buffer.from([0, topic.length]), Buffer.from(topic));
  return new Uint8Array(Buffer.concat([...parts, Buffer.from([0xff, 0xff, 0xff, 0xff])]));
}

/** Builds the calls from the words of a scenario's commands. */
export const calls: Readonly<Record<string, (client: Client, words: Words, name: string) => GroupCall>> = {
  join: (client, words, name) => {
    if (words.instance !== undefined) client.instanceId = words.instance;
    if (words.group !== undefined) client.groupId = words.group;
    const metadata = subscription((words.topics ?? 't').split(','));
    return {
      api: 'joinGroup',
      request: {
        groupId: client.groupId,
        sessionTimeoutMs: Number(words.session ?? 10_000),
        rebalanceTimeoutMs: Number(words.rebalance ?? 60_000),
        memberId: words.id ?? client.memberId,
        groupInstanceId: client.instanceId,
        protocolType: words.type ?? 'consumer',
        protocols: (words.protocols ?? 'range').split(',').map((protocol) => ({ name: protocol, metadata, ...noTags })),
        reason: null,
        ...noTags,
      },
      caller: { clientId: name, clientHost: '/127.0.0.1', version: Number(words.version ?? 9) },
    };
  },
  sync: (client, words) => ({
    api: 'syncGroup',
    request: {
      ...identity(client, words),
      protocolType: 'consumer',
      protocolName: words.protocol ?? null,
      assignments: (words.assign ?? '')
        .split(',')
        .filter((one) => one !== '')
        .map((one) => {
          const [memberId, assignment] = one.split(':');
          return { memberId: memberId!, assignment: Buffer.from(assignment!), ...noTags };
        }),
      ...noTags,
    },
  }),
  beat: (client, words) => ({ api: 'heartbeat', request: { ...identity(client, words), ...noTags } }),
  leave: (client, words) => ({
    api: 'leaveGroup',
    request: {
      groupId: client.groupId,
      memberId: '',
      members: [
        {
          memberId: words.id ?? client.memberId,
          groupInstanceId: words.instance ?? client.instanceId,
          reason: null,
          ...noTags,
        },
      ],
      ...noTags,
    },
  }),
};

export function identity(client: Client, words: Words) {
  return {
    groupId: words.group ?? client.groupId,
    generationId: Number(words.generation ?? client.generationId),
    memberId: words.id ?? client.memberId,
    groupInstanceId: client.instanceId,
  };
}
