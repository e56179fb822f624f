import { type ResourceConfigs, resourceKey } from './states.ts';
import type { OverlayStore, PendingWrite, WriteLog } from './write-log.ts';

/** One record's change to a resource's configs. */
interface ConfigChange {
  readonly type: number;
  /** The resource name. */
  readonly name: string;
  /** Null means all of the resource's configs. */
  readonly key: string | null;
  /** Null deletes the key. */
  readonly value: string | null;
}

/**
 * One resource's configs, with copy-on-write. A reader of `values` may keep the result, because the first change after
 * a read makes a copy.
 */
class MutableConfigs implements ResourceConfigs {
  readonly type: number;
  readonly name: string;
  /** The number of uncommitted changes. */
  pendingCount = 0;
  #values: Map<string, string>;
  #isRead = false;

  constructor(type: number, name: string, values: ReadonlyMap<string, string> = new Map()) {
    this.type = type;
    this.name = name;
    this.#values = new Map(values);
  }

  get size(): number {
    return this.#values.size;
  }

  get values(): ReadonlyMap<string, string> {
    this.#isRead = true;
    return this.#values;
  }

  apply({ key, value }: ConfigChange): void {
    if (key === null || this.#isRead) this.#values = new Map(key === null ? [] : this.#values);
    this.#isRead = false;
    if (key === null) return;
    if (value === null) this.#values.delete(key);
    else this.#values.set(key, value);
  }
}

/** Configs by resource (`resourceKey`), as last committed (`committed`) and as last written. */
export class ConfigStore implements OverlayStore {
  readonly #log: WriteLog;
  readonly #changed: (key: string, resource: ResourceConfigs) => void;
  readonly #committed = new Map<string, MutableConfigs>();
  /** Resources with uncommitted changes. An empty draft means that all configs are being deleted. */
  readonly #overlay = new Map<string, MutableConfigs>();

  constructor(log: WriteLog, changed: (key: string, resource: ResourceConfigs) => void) {
    this.#log = log;
    this.#changed = changed;
    log.addStore(this);
  }

  get committed(): ReadonlyMap<string, ResourceConfigs> {
    return this.#committed;
  }

  /** The resource's last written configs. */
  get(key: string): ResourceConfigs | undefined {
    const draft = this.#overlay.get(key) ?? this.#committed.get(key);
    return draft?.size === 0 ? undefined : draft;
  }

  /** The last written configs of all resources, in no particular order. */
  *entries(): IterableIterator<[string, ResourceConfigs]> {
    for (const entry of this.#committed) if (!this.#overlay.has(entry[0])) yield entry;
    for (const entry of this.#overlay) if (entry[1].size > 0) yield entry;
  }

  change(change: ConfigChange): void {
    if (this.#log.direct) {
      this.commit(change);
      return;
    }
    const write = new ConfigWrite(this, change, this.#log.offset);
    write.restore();
    this.#log.push(write);
  }

  write(change: ConfigChange): void {
    const { type, name } = change;
    const key = resourceKey(type, name);
    let draft = this.#overlay.get(key);
    if (draft === undefined)
      this.#overlay.set(key, (draft = new MutableConfigs(type, name, this.#committed.get(key)?.values)));
    draft.pendingCount += 1;
    draft.apply(change);
  }

  commit(change: ConfigChange): void {
    const { type, name } = change;
    const key = resourceKey(type, name);
    const known = this.#committed.get(key);
    if (known === undefined && change.value === null) return;
    const draft = known ?? new MutableConfigs(type, name);
    draft.apply(change);
    if (draft.size === 0) this.#committed.delete(key);
    else this.#committed.set(key, draft);
    this.#changed(key, draft);
  }

  fold(change: ConfigChange): void {
    this.commit(change);
    const key = resourceKey(change.type, change.name);
    const draft = this.#overlay.get(key);
    if (draft !== undefined && --draft.pendingCount === 0) this.#overlay.delete(key);
  }

  clearOverlay(): void {
    this.#overlay.clear();
  }
}

class ConfigWrite implements PendingWrite {
  readonly offset: number;
  readonly #store: ConfigStore;
  readonly #change: ConfigChange;

  constructor(store: ConfigStore, change: ConfigChange, offset: number) {
    this.#store = store;
    this.#change = change;
    this.offset = offset;
  }

  fold(): void {
    this.#store.fold(this.#change);
  }

  restore(): void {
    this.#store.write(this.#change);
  }
}
