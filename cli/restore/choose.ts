/** Which backup each topic is taken from. */
import type { Manifest, TopicEntry } from '../backup/manifest.ts';
import { CommandError } from '../kit/command-error.ts';
import { timeText } from './time.ts';

export interface BackedTopic {
  readonly manifest: Manifest;
  readonly entry: TopicEntry;
}

export interface ChosenTopic extends BackedTopic {
  /** With `--at`: the same topic in the last backup before that time, if `manifest` is from after it. */
  readonly before: BackedTopic | null;
}

export interface Choice {
  readonly topics: readonly ChosenTopic[];
  /** The backup of the whole cluster that has the users, permissions and quotas; null if only topics are restored. */
  readonly whole: Manifest | null;
}

export interface Backups {
  /** Oldest first. */
  readonly ids: readonly string[];
  manifest(id: string): Promise<Manifest>;
  /** Whether the topic had a record by then. */
  hadRecords(topic: BackedTopic, timeMs: number): Promise<boolean>;
}

/** `names` null: all topics. `atMs` null: the newest state. Throws CommandError. */
export async function choose(backups: Backups, names: readonly string[] | null, atMs: number | null): Promise<Choice> {
  const split = atMs === null ? backups.ids.length : await countUntil(backups, atMs);
  const earlier = await collect(backups, backups.ids.slice(0, split).reverse(), names, names !== null);
  const later = await collect(backups, backups.ids.slice(split), names, false);
  const topics: ChosenTopic[] = [];
  for (const name of names ?? [...new Set([...earlier.topics.keys(), ...later.topics.keys()])].sort()) {
    const [before, after] = [earlier.topics.get(name), later.topics.get(name)];
    if (before !== undefined && before.entry.id === after?.entry.id) topics.push({ ...after, before });
    else if (after !== undefined && (await backups.hadRecords(after, atMs!))) topics.push({ ...after, before: null });
    else if (before !== undefined) topics.push({ ...before, before: null });
    // Without an earlier backup, an empty topic may well have existed.
    else if (after !== undefined && (names !== null || earlier.whole === null)) topics.push({ ...after, before: null });
    else if (names !== null) {
      const when = atMs === null ? '' : ` at ${timeText(atMs)}`;
      throw new CommandError(`No backup has the topic ${name}${when}; \`millrace backup list\` shows what there is`);
    }
  }
  return { topics, whole: names === null ? (earlier.whole ?? later.whole) : null };
}

/** How many backups were taken until then. */
async function countUntil({ ids, manifest }: Backups, timeMs: number): Promise<number> {
  let [low, high] = [0, ids.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((await manifest(ids[middle]!)).takenAtMs <= timeMs) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * The first backup of each topic in the order of `ids`. A backup of the whole cluster shows that other topics did not
 * exist, so the search ends there, unless it is `forDeleted` topics too.
 */
async function collect(backups: Backups, ids: readonly string[], names: readonly string[] | null, forDeleted: boolean) {
  const topics = new Map<string, BackedTopic>();
  const wanted = names && new Set(names);
  for (const id of ids) {
    const manifest = await backups.manifest(id);
    for (const entry of manifest.topics) {
      if (wanted?.has(entry.name) !== false && !topics.has(entry.name)) topics.set(entry.name, { manifest, entry });
    }
    if (manifest.selection === null && !forDeleted) return { topics, whole: manifest };
    if (topics.size === wanted?.size) break;
  }
  return { topics, whole: null };
}
