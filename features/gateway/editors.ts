import type { Identity } from './identity.ts';

/**
 * The callers allowed to make changes through the gateway, as in `User:alice;Group:operators`. Brokers still authorize
 * each change.
 */
export class Editors {
  private readonly entries: ReadonlySet<string>;

  constructor(list: string) {
    this.entries = new Set(list.split(';').flatMap((entry) => entry.trim() || []));
  }

  /** An empty list allows everyone. */
  has({ name, groups }: Identity): boolean {
    if (this.entries.size === 0) return true;
    const own = [`User:${name ?? 'ANONYMOUS'}`, ...groups.map((group) => `Group:${group}`)];
    return own.some((entry) => this.entries.has(entry));
  }
}
