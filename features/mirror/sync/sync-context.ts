/** State shared by the coordinator's tasks. */

import { isError } from '#client/call-leaders.ts';
import type { Client } from '#client/client.ts';
import type { Logger } from '#engine/base/logger.ts';
import { type ClientProperties, type MirrorDefinition, mirrorNameKey } from '#engine/base/mirror.ts';
import type { MirrorStore } from '#engine/base/mirror-store.ts';
import type { MirroredTopic } from '#engine/threads/mirror-task.ts';
import type { Findings } from './findings.ts';
import { LocationTable } from './locations.ts';
import { topicSelection } from './selection.ts';

export interface SyncOptions {
  readonly name: string;
  readonly definition: MirrorDefinition;
  readonly properties: ClientProperties;
  readonly source: Client;
  readonly local: Client;
  /** All mirrored topics of this cluster, of any mirror. */
  readonly topics: () => ReadonlyMap<string, MirroredTopic>;
  readonly logger: Logger;
  readonly store: MirrorStore;
  readonly defaultReplicationFactor: number | null;
}

/** A failure that needs operator intervention. */
export class FatalSyncError extends Error {
  override readonly name = 'FatalSyncError';
}

/** After `close`, a task fails at its next request to either cluster, and does not wait for the source. */
export class SyncContext {
  readonly options: Omit<SyncOptions, 'source' | 'local'>;
  readonly locations: LocationTable;
  /** The topics that have moved, and whose originals the source still had at the last run. */
  watchedTopics: ReadonlySet<string> = new Set();
  /** The names that the source listed at the last runs. */
  readonly listed: Record<'topics' | 'groups', ReadonlySet<string>> = { topics: new Set(), groups: new Set() };
  /** Until then, the stored locations are unknown, and must not be replaced. */
  isStoreRead = false;
  private readonly clients: Pick<SyncOptions, 'source' | 'local'>;
  private readonly abort = new AbortController();
  private readonly waiting = new Set<(reason: unknown) => void>();

  constructor({ source, local, ...options }: SyncOptions) {
    this.options = options;
    this.clients = { source, local };
    this.locations = new LocationTable(options.store, options.definition);
  }

  get definition(): MirrorDefinition {
    return this.options.definition;
  }

  get signal(): AbortSignal {
    return this.abort.signal;
  }

  get local(): Client {
    this.signal.throwIfAborted();
    return this.clients.local;
  }

  fromSource<T>(request: (source: Client) => Promise<T>): Promise<T> {
    return this.unlessClosed(() => request(this.clients.source));
  }

  private async unlessClosed<T>(request: () => Promise<T>): Promise<T> {
    this.signal.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.waiting.add(reject);
    try {
      request().then(resolve, reject);
      return await promise;
    } finally {
      this.waiting.delete(reject);
    }
  }

  /** The topics that this mirror copies, by the broker's metadata. It may lag behind the controller's responses. */
  ownTopics(): Map<string, MirroredTopic> {
    if (this.definition.state === 'STOPPED') return new Map();
    const { name, topics } = this.options;
    const isSelected = topicSelection(this.definition);
    const stopped = new Set(this.definition.stoppedTopics);
    return new Map(
      [...topics()].filter(
        ([topic, { configs }]) => configs.get(mirrorNameKey) === name && isSelected(topic) && !stopped.has(topic),
      ),
    );
  }

  /** Reads what earlier coordinators have stored. Until that succeeds, tasks continue, but a promotion waits. */
  async readStore(findings: Findings): Promise<void> {
    if (!this.isStoreRead) await this.refreshStore(findings);
  }

  /** Also reads what the leaders of partitions have stored since the last read. */
  async refreshStore(findings: Findings): Promise<void> {
    try {
      await this.unlessClosed(() => this.options.store.refresh());
      this.isStoreRead = true;
    } catch (error) {
      if (!isError(error)) throw error;
      findings.block(`The stored state of the mirror cannot be read: ${error.message}`);
    }
  }

  close(): void {
    this.abort.abort(new Error("the mirror's coordinator has stopped or moved"));
    for (const reject of this.waiting) reject(this.signal.reason);
  }
}
