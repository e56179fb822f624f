import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from '#engine/base/logger.ts';
import { SchemaIds } from '#engine/base/schema-ids.ts';
import { digestOf } from '../common/schemas/guid.ts';
import type { KafkaSchemaLog } from '../common/schemas/schema-log.ts';
import type { RegistryState } from '../common/schemas/state.ts';
import type { SchemaVersion } from '../common/schemas/types.ts';
import { serveSchemas } from './payload-checks/schema-responses.ts';

/** The polling interval while the topic is missing or unreadable. */
const checkIntervalMs = 200;

/** Publishes the registered schemas to this process's shards, once any topic enables schema validation. */
export class SchemaPublisher implements AsyncDisposable {
  readonly #ids: SchemaIds;
  readonly #logger: Logger;
  readonly #closing = new AbortController();
  #following: Promise<void> = Promise.resolve();
  #isFull = false;
  #responses: Disposable | undefined;

  constructor(memory: SharedArrayBuffer, logger: Logger) {
    this.#ids = new SchemaIds(memory);
    this.#logger = logger;
    this.#ids.setAddress([randomInt(1, 2 ** 31), randomInt(2 ** 31)]);
    this.#ids.clear();
  }

  /** Called when a version is added, removed or changed. Soft-deleted versions count as removed. */
  changed(before: SchemaVersion | undefined, after: SchemaVersion | null): void {
    if (before?.deleted === false) {
      this.#ids.remove(before.subject, before.id);
      this.#ids.remove(before.subject, digestOf(before));
    }
    if (after?.deleted !== false || this.#add(after) || this.#isFull) return;
    this.#isFull = true;
    const { subject, id } = after;
    this.#logger.error(
      { subject, id },
      'there are more schemas than a broker can check: records with this one are refused',
    );
  }

  #add(version: SchemaVersion): boolean {
    const { subject, id } = version;
    return this.#ids.add(subject, id) && this.#ids.add(subject, digestOf(version));
  }

  /** Starts reading the schema topic once a topic needs validation, and continues until disposal. */
  follow(log: KafkaSchemaLog, state: RegistryState): void {
    this.#responses = serveSchemas(this.#ids.address, state);
    this.#ids.whenWanted().then(() => {
      if (!this.#closing.signal.aborted) this.#following = this.#follow(log);
    });
  }

  async #follow(log: KafkaSchemaLog): Promise<void> {
    const { signal } = this.#closing;
    let isFailing = false;
    while (!signal.aborted) {
      try {
        await log.ready();
        this.#ids.markLoaded();
        isFailing = false;
      } catch (error) {
        if (!isFailing && !signal.aborted) {
          this.#logger.warn(
            { err: error },
            'schemas cannot be read: topics with schema validation may reject valid records',
          );
        }
        isFailing = true;
      }
      // Rejects when this is disposed of, which ends the loop.
      await sleep(checkIntervalMs, undefined, { signal }).catch(() => undefined);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    this.#responses?.[Symbol.dispose]();
    await this.#following;
  }
}
