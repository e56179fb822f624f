import type { MirrorStore, MirrorTable, MirrorTableName } from '../../../engine/base/mirror-store.ts';

/** The stored state of one mirror, which all its users see at once. */
export class MemoryMirrorStore implements MirrorStore {
  readonly error = null;
  private readonly tables = new Map<string, Map<string, object>>();

  async refresh(): Promise<void> {}

  table<T extends object>(name: MirrorTableName): MirrorTable<T> {
    if (!this.tables.has(name)) this.tables.set(name, new Map());
    return this.tables.get(name) as Map<string, T>;
  }
}
