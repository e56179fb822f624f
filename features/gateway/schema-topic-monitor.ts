import { setTimeout as sleep } from 'node:timers/promises';
import { KafkaError, NoResponse } from '#client/errors.ts';
import type { Logger } from '#engine/base/logger.ts';
import { SchemaIds } from '#engine/base/schema-ids.ts';
import type { KafkaSchemaLog } from '../common/schemas/schema-log.ts';
import { problemWarning, type TopicProblem } from '../common/schemas/topic-check.ts';

const defaultIntervalMs = 30_000;

/** Reports an unusable schema topic in the log and metrics, even without requests. */
export class SchemaTopicMonitor implements AsyncDisposable {
  readonly #topic: string;
  readonly #logger: Logger;
  readonly #ids: SchemaIds | undefined;
  readonly #closing = new AbortController();
  #running: Promise<void> = Promise.resolve();
  #reported: string | undefined;

  /** `memory` backs the node's `SchemaIds`. A standalone gateway has none. */
  constructor(topic: string, logger: Logger, memory: SharedArrayBuffer | undefined) {
    this.#topic = topic;
    this.#logger = logger;
    this.#ids = memory && new SchemaIds(memory);
  }

  checked(problem: TopicProblem | null): void {
    if (this.#ids !== undefined) this.#ids.isTopicRefused = problem !== null;
    if (problem !== null && problem.what !== this.#reported)
      this.#logger.warn({ topic: this.#topic }, `${problemWarning(problem).what} ${problem.advice}`);
    this.#reported = problem?.what;
  }

  start(log: KafkaSchemaLog, intervalMs = defaultIntervalMs): void {
    this.#running = this.#run(log, intervalMs);
  }

  async #run(log: KafkaSchemaLog, intervalMs: number): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) {
      try {
        await log.check();
      } catch (error) {
        // Keep the last result while the cluster is unavailable, which other alerts report.
        const isExpected = signal.aborted || error instanceof NoResponse || error instanceof KafkaError;
        this.#logger[isExpected ? 'debug' : 'warn']({ err: error }, 'the schema topic could not be checked');
      }
      // Rejects when this is disposed of, which ends the loop.
      await sleep(intervalMs, undefined, { signal, ref: false }).catch(() => undefined);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#running;
  }
}
