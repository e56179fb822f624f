/** What the fetchers of a mirror need from the two clusters. */
import type { ApiKey, RequestOf, ResponseOf } from '#client/api.ts';
import type { Clock } from '#engine/base/clock.ts';
import type { Logger } from '#engine/base/logger.ts';
import type { MirrorStore } from '#engine/base/mirror-store.ts';
import type { MetadataResponse } from '#engine/protocol/generated/metadata-response.js';
import type { MirroredLogChange } from '#engine/protocol/generated/write-txn-markers-request.js';
import type { MirroredLog } from '#engine/protocol/generated/write-txn-markers-response.js';

/**
 * A lazily opened connection to a source broker. A response's records are valid only until the next request. All
 * methods throw NoResponse or KafkaError.
 */
export interface SourceConnection {
  /** The highest version that both sides support. */
  versionOf(apiKey: ApiKey): Promise<number>;
  call<Key extends ApiKey>(apiKey: Key, request: RequestOf<Key>, newestVersion?: number): Promise<ResponseOf<Key>>;
  close(): void;
}

export interface MirrorSource {
  /** Leader epochs are -1 if the source does not report them reliably. Throws NoResponse or KafkaError. */
  readMetadata(topics: readonly string[]): Promise<MetadataResponse>;
  connect(node: number): SourceConnection;
}

/** The local broker. All methods throw NoResponse or KafkaError. */
export interface Destination {
  alter(action: number, changes: readonly MirroredLogChange[]): Promise<readonly MirroredLog[]>;
  /** Returns at least one stored batch, starting with the one that contains `offset`. */
  read(topic: string, partition: number, offset: number): Promise<Uint8Array>;
}

export interface FetchEnvironment {
  readonly source: MirrorSource;
  readonly destination: Destination;
  readonly store: MirrorStore;
  /** The size of the largest request that the destination accepts. */
  readonly maxRequestBytes: number;
  readonly clock: Clock;
  readonly logger: Logger;
}
