import type { MirrorStore, MirrorTable, MirrorTableName } from '#engine/base/mirror-store.ts';

/** An in-memory store for one mirror's state. Changes are immediately visible to all its users. */
export class MemoryMirrorStore implements MirrorStore {
  readonly error = null;
  private readonly tables = new Map<string, Map<string, object>>();

  async refresh(): Promise<void> {}

  table<T extends object>(name: MirrorTableName): MirrorTable<T> {
    if (!this.tables.has(name)) this.tables.set(name, new Map());
    return this.tables.get(name) as Map<string, T>;
  }
}
