/** Runs scenarios of group requests against a node, and provides helpers to build those requests. */
import { setTimeout as delay } from 'node:timers/promises';
import { errorCode } from '#engine/protocol/errors.ts';
import { apiKey } from '#engine/protocol/generated/api-rows.js';
import { TestConnection } from '../clients/test-connection.ts';

/** One recorded response. */
export type TranscriptEntry = readonly [label: string, response: unknown];

/** Sends a scenario to a node and records the responses, with names in place of random or time-dependent values. */
export class RecordingClient {
  readonly told: TranscriptEntry[] = [];
  private readonly port: number;
  private readonly topicIds: ReadonlyMap<string, string>;
  private readonly names = new Map<string, string>();
  private readonly clients: TestConnection[] = [];

  constructor(port: number, topicIds: ReadonlyMap<string, string>) {
    this.port = port;
    this.topicIds = topicIds;
    for (const [name, id] of topicIds) this.names.set(id, `<id of ${name}>`);
  }

  topicId(name: string): string {
    return this.topicIds.get(name) ?? 'AAAAAAAAAAAAAAAAAAAAAQ';
  }

  /** Sends a request on a new connection, and records the response. */
  async say(label: string, key: number, version: number, message: object): Promise<Record<string, unknown>> {
    const response = await this.ask(key, version, message);
    this.told.push([label, this.normalize(response)]);
    return response as Record<string, unknown>;
  }

  /** Like `say`, but does not record the response. Used for requests that block on other requests. */
  async ask(key: number, version: number, message: object): Promise<object> {
    const client = await TestConnection.connect(this.port);
    this.clients.push(client);
    return client.call(key, version, message);
  }

  keep(label: string, response: object): void {
    this.told.push([label, this.normalize(response)]);
  }

  /** Replaces `text` with `name` in the responses recorded from now on. */
  name(text: string, name: string): string {
    this.names.set(text, name);
    return text;
  }

  close(): void {
    for (const client of this.clients) client.close();
  }

  private normalize(value: unknown): unknown {
    if (Array.isArray(value)) return inOrder(value.map((one) => this.normalize(one)));
    if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
    if (typeof value === 'bigint') return `${value}n`;
    if (typeof value === 'string') return this.names.get(value) ?? value;
    if (typeof value !== 'object' || value === null) return value;
    const fields: [string, unknown][] = [];
    for (const [field, given] of Object.entries(value)) {
      if (field === 'unknownTaggedFields' || field === 'throttleTimeMs') continue;
      if (field === 'clusterId') fields.push([field, '<cluster>']);
      else if (field === 'port') fields.push([field, given === this.port ? '<port>' : given]);
      else if (field === 'errorMessage') fields.push([field, given === null || given === '' ? given : '<words>']);
      else fields.push([field, this.normalize(given)]);
    }
    return Object.fromEntries(fields);
  }
}

/** Brokers list partitions, topics, groups and members in any order. */
function inOrder(values: unknown[]): unknown[] {
  const identities = ['partitionIndex', 'name', 'topicId', 'groupId', 'memberId'];
  const key = (value: unknown): string =>
    identities.map((field) => String((value as Record<string, unknown> | null)?.[field])).join(' ');
  return values.sort((a, b) => (key(a) < key(b) ? -1 : key(a) > key(b) ? 1 : 0));
}

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

export interface JoinFields {
  readonly memberId?: string;
  readonly groupInstanceId?: string | null;
  readonly protocolType?: string;
  readonly protocols?: readonly { readonly name: string; readonly metadata: Uint8Array }[];
  readonly sessionTimeoutMs?: number;
  readonly rebalanceTimeoutMs?: number;
}

export function joining(groupId: string, more: JoinFields = {}): object {
  return {
    groupId,
    sessionTimeoutMs: 30_000,
    rebalanceTimeoutMs: 30_000,
    memberId: '',
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: subscription(['a']) }],
    ...more,
  };
}

/** Encodes a version 0 consumer subscription. */
export function subscription(topics: readonly string[]): Uint8Array {
  const parts = [Buffer.from([0, 0]), int32(topics.length)];
  for (const topic of topics) parts.push(Buffer.from([0, topic.length]), Buffer.from(topic));
  return Buffer.concat([...parts, int32(-1)]);
}

function int32(value: number): Buffer {
  const buffer = Buffer.alloc(4);
  buffer.writeInt32BE(value);
  return buffer;
}

/** Waits until the coordinator exists and has loaded its partition. */
export async function awaitCoordinator(node: RecordingClient): Promise<void> {
  for (;;) {
    const found = (await node.ask(apiKey.FindCoordinator, 4, { coordinatorKeys: ['any'] })) as {
      coordinators: { errorCode: number }[];
    };
    if (found.coordinators[0]!.errorCode === 0) {
      const listed = (await node.ask(apiKey.OffsetFetch, 8, { groups: [{ groupId: 'any', topics: null }] })) as {
        groups: { errorCode: number }[];
      };
      const code = listed.groups[0]!.errorCode;
      if (code !== errorCode.COORDINATOR_LOAD_IN_PROGRESS && code !== errorCode.NOT_COORDINATOR) return;
    }
    await delay(50);
  }
}

export function deletion(groupId: string, names: readonly string[]): object {
  return {
    groupId,
    topics: names.map((name) => ({ name, partitions: [{ partitionIndex: 0 }, { partitionIndex: 99 }] })),
  };
}

export const commitOf = (groupId: string, more: object, topics?: object[]): object => ({
  groupId,
  topics: topics ?? [{ name: 'a', partitions: [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: 'm' }] }],
  ...more,
});

export async function states(node: RecordingClient, groupId: string): Promise<void> {
  for (const version of [0, 3, 5, 6]) {
    await node.say(`described by version ${version}`, apiKey.DescribeGroups, version, {
      groups: [groupId],
      ...(version >= 3 ? { includeAuthorizedOperations: true } : {}),
    });
  }
}
