/** The mirror state that persists across restarts, leader changes and definition changes (docs/decisions/0054). */
import type { Shape } from './json-shapes.ts';

export type MirrorTableName =
  'partitions' | 'offsets' | 'acls' | 'fences' | 'tasks' | 'topics' | 'groups' | 'transactionalIds';

/** A change is visible on this broker at once, and is written in the background. */
export interface MirrorTable<T> {
  get(key: string): T | undefined;
  set(key: string, value: T): void;
  delete(key: string): void;
  keys(): Iterable<string>;
}

export interface MirrorStore {
  /** Why changes cannot be written at present; null if they can. */
  readonly error: string | null;
  /** Reads what other brokers, or this one before its restart, have written. Throws KafkaError or NoResponse. */
  refresh(): Promise<void>;
  /** A stored value that does not match `shape` is treated as unknown. */
  table<T extends object>(name: MirrorTableName, shape: Shape<T>): MirrorTable<T>;
}
