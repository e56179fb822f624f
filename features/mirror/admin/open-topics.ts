/** The last step of a promotion or a failover: stopped topics become writable. It can be repeated. */
import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { KnownTopic } from '#client/cluster.ts';
import { resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { backOff } from '#client/with-retries.ts';
import { mirrorNameKey } from '#engine/base/mirror.ts';
import type { Selection } from '#engine/base/mirror-selection.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { mirrorAction } from '#engine/protocol/mirror-actions.ts';
import { inChunks } from '../../common/in-chunks.ts';
import { mirrorsOfTopics } from '../../common/mirrored-topics.ts';
import { alterLogs, type LogAlteration, type LogResult } from './logs.ts';
import { readOnlyTopics } from './topics.ts';

export interface AbortedAtCutover {
  readonly topic: string;
  readonly partition: number;
  /** As text, because it has 64 bits. */
  readonly producerId: string;
  readonly firstOffset: number;
}

export interface OpenedTopics {
  readonly opened: readonly string[];
  readonly readOnly: readonly { readonly topic: string; readonly reason: string }[];
  /** The transactions aborted by this run. */
  readonly aborted: readonly AbortedAtCutover[];
  /** Live brokers that have not confirmed that the topics are writable. */
  readonly unconfirmed: readonly number[];
}

export interface CutoverWaitOptions {
  readonly timeoutMs: number;
  /** Ends the attempts early. */
  readonly signal?: AbortSignal;
  /** Receives the reasons before each retry. */
  readonly onWait?: (reasons: readonly string[]) => void;
}

const confirmTimeoutMs = 30_000;

/** A topic is opened as soon as all its partitions have stopped, whatever becomes of the other topics. */
export async function openTopics(
  client: Client,
  mirror: string,
  waiting: CutoverWaitOptions,
  isWanted: Selection,
): Promise<OpenedTopics> {
  const opener = new TopicOpener(client, mirror, isWanted);
  const deadlineMs = performance.now() + waiting.timeoutMs;
  for (let attempt = 0; ; attempt++) {
    await opener.attempt();
    if (opener.obstacles.size === 0 || waiting.signal?.aborted || performance.now() > deadlineMs) break;
    waiting.onWait?.(Array.from(opener.obstacles, ([topic, reason]) => `Topic ${topic}: ${reason}`));
    await backOff(attempt);
  }
  const opened = [...opener.opened].sort();
  const nodes = await client.admin.nodes();
  const confirmed = await Promise.all(nodes.map((node) => waitUntilWritable(client, node, opened)));
  return {
    opened,
    readOnly: Array.from(opener.obstacles, ([topic, reason]) => ({ topic, reason })),
    aborted: opener.aborted.sort((a, b) => a.topic.localeCompare(b.topic, 'en') || a.partition - b.partition),
    unconfirmed: nodes.filter((_, at) => !confirmed[at]),
  };
}

class TopicOpener {
  readonly opened = new Set<string>();
  readonly aborted: AbortedAtCutover[] = [];
  /** Why the last attempt left a topic read-only. */
  readonly obstacles = new Map<string, string>();
  /** The partitions that have stopped, by topic ID. */
  private readonly stopped = new Map<string, Set<number>>();
  private readonly client: Client;
  private readonly mirror: string;
  private readonly isWanted: Selection;

  constructor(client: Client, mirror: string, isWanted: Selection) {
    this.isWanted = isWanted;
    this.client = client;
    this.mirror = mirror;
  }

  /** The topics are listed each time, because leaders change, and another command may open or delete topics. */
  async attempt(): Promise<void> {
    const { client, mirror } = this;
    const topics = (await readOnlyTopics(client, mirror)).filter(
      ({ name }) => this.isWanted(name) && !this.opened.has(name),
    );
    this.obstacles.clear();
    await this.open(topics.filter((topic) => this.hasStopped(topic)));
    const changes = topics.flatMap((topic) =>
      topic.partitions.flatMap(({ partition }) =>
        this.stopped.get(topic.id)?.has(partition) ? [] : { topic, partition },
      ),
    );
    await alterLogs(client, { mirror, action: mirrorAction.stop }, changes, (results) => this.handleResults(results));
  }

  private handleResults(results: readonly LogResult<LogAlteration>[]): Promise<void> {
    for (const { change, log, error } of results) {
      const { topic, partition } = change;
      for (const { producerId, firstOffset } of log?.aborted ?? []) {
        this.aborted.push({ topic: topic.name, partition, producerId: String(producerId), firstOffset });
      }
      if (error !== null) this.obstacles.set(topic.name, `partition ${partition}: ${error.message}`);
      else this.stopped.set(topic.id, (this.stopped.get(topic.id) ?? new Set<number>()).add(partition));
    }
    return this.open([...new Set(results.map(({ change }) => change.topic))].filter((topic) => this.hasStopped(topic)));
  }

  private hasStopped({ id, partitions }: KnownTopic): boolean {
    return this.stopped.get(id)?.size === partitions.length;
  }

  private async open(topics: readonly KnownTopic[]): Promise<void> {
    for (const piece of inChunks(topics.map(({ name }) => name))) {
      try {
        for (const [topic, error] of await removeMirrorConfig(this.client, piece, false)) {
          if (error === null) this.opened.add(topic);
          else this.obstacles.set(topic, error.message);
        }
      } catch (error) {
        if (!isError(error)) throw error;
        for (const name of piece) this.obstacles.set(name, error.message);
      }
    }
  }
}

/** Returns the error of each topic, or null. */
export async function removeMirrorConfig(
  client: Client,
  topics: readonly string[],
  validateOnly: boolean,
): Promise<Map<string, KafkaError | null>> {
  const configs = [{ name: mirrorNameKey, value: '', configOperation: 1 }];
  const resources = topics.map((name) => ({ resourceType: resourceType.topic, resourceName: name, configs }));
  const { responses } = await client.call(apiKey.IncrementalAlterConfigs, { resources, validateOnly });
  return new Map(
    responses.map(({ resourceName, errorCode: code, errorMessage }) => [
      resourceName,
      code === errorCode.NONE ? null : new KafkaError(code, mirrorNameKey, errorMessage),
    ]),
  );
}

/** A producer that reached a broker before the change would get an error that is not retriable. */
async function waitUntilWritable(client: Client, node: number, topics: readonly string[]): Promise<boolean> {
  const deadlineMs = performance.now() + confirmTimeoutMs;
  let left = topics;
  try {
    for (let attempt = 0; performance.now() < deadlineMs; attempt++) {
      left = [...(await mirrorsOfTopics(client, left, node)).keys()];
      if (left.length === 0) return true;
      await backOff(attempt);
    }
  } catch (error) {
    if (!isError(error)) throw error;
  }
  return false;
}
