/** Which backup each topic is taken from. */

import { CommandError } from '../../common/command-error.ts';
import { timeText } from '../../common/text/time.ts';
import type { Manifest, TopicEntry } from '../format/manifest.ts';
import { topicPattern } from '../topic-patterns.ts';
import type { RestoreDifference } from './differences.ts';

export interface BackedUpTopic {
  readonly manifest: Manifest;
  readonly entry: TopicEntry;
}

export interface ChosenTopic extends BackedUpTopic {
  /** If `manifest` is later than the `--at` time, the same topic in the last backup before that time. */
  readonly before: BackedUpTopic | null;
}

export interface Choice {
  readonly topics: readonly ChosenTopic[];
  /** The backup of the whole cluster that has the users, permissions and quotas; null if only topics are restored. */
  readonly whole: Manifest | null;
  readonly differences: readonly RestoreDifference[];
}

export interface Backups {
  /** Oldest first. */
  readonly ids: readonly string[];
  manifest(id: string): Promise<Manifest>;
  /** Whether the topic had any records at that time. */
  hadRecords(topic: BackedUpTopic, timeMs: number): Promise<boolean>;
  /** Whether the topic's first records were deleted or compacted, so that its age is unknown. */
  isMissingEarliestRecords(topic: BackedUpTopic): Promise<boolean>;
}

/** A null `wanted` selects all topics, and a null `atMs` the latest state. Throws CommandError. */
export async function choose(backups: Backups, wanted: readonly string[] | null, atMs: number | null): Promise<Choice> {
  const split = atMs === null ? backups.ids.length : await countUntil(backups, atMs);
  const [earlierIds, laterIds] = [backups.ids.slice(0, split).reverse(), backups.ids.slice(split)];
  const names = wanted && (await expand(backups, wanted, earlierIds, laterIds));
  const earlier = await collect(backups, earlierIds, names, names !== null);
  const later = await collect(backups, laterIds, names, false);
  const topics: ChosenTopic[] = [];
  const differences: RestoreDifference[] = [];
  for (const name of names ?? [...new Set([...earlier.topics.keys(), ...later.topics.keys()])].sort()) {
    const [before, after] = [earlier.topics.get(name), later.topics.get(name)];
    if (before !== undefined) {
      if (after === undefined || before.manifest.takenAtMs === atMs) topics.push({ ...before, before: null });
      else if (isSameTopic(before, after)) topics.push({ ...after, before });
      else topics.push({ ...(await resolveRecreatedTopic(backups, before, after, atMs!, differences)), before: null });
    } else if (after === undefined) throw noSuchTopic(name, atMs);
    // Without an earlier backup, an empty topic may well have existed.
    else if (names !== null || earlier.whole === null) topics.push({ ...after, before: null });
    else if (earlier.whole.takenAtMs === atMs) continue;
    else if ((await backups.hadRecords(after, atMs!)) || (await backups.isMissingEarliestRecords(after))) {
      topics.push({ ...after, before: null });
    } else {
      const text = `it is left out, because it is newer than backup ${earlier.whole.id} and had no records at that time`;
      differences.push({ kind: 'left-out', topic: name, needsFlag: false, text });
    }
  }
  return { topics, whole: names === null ? (earlier.whole ?? later.whole) : null, differences };
}

function noSuchTopic(name: string, atMs: number | null): CommandError {
  const when = atMs === null ? '' : ` at ${timeText(atMs)}`;
  return new CommandError(`No backup has the topic ${name}${when}; \`millrace backup list\` shows what is available`);
}

/** A topic restored into a new cluster keeps its ID, but lacks the lost cluster's last records. */
function isSameTopic(one: BackedUpTopic, other: BackedUpTopic): boolean {
  return one.entry.id === other.entry.id && one.manifest.clusterId === other.manifest.clusterId;
}

/**
 * The topic was recreated between two backups. Only the new topic's timestamps indicate when, and they may be
 * backdated.
 */
async function resolveRecreatedTopic(
  backups: Backups,
  old: BackedUpTopic,
  next: BackedUpTopic,
  atMs: number,
  found: RestoreDifference[],
) {
  const hasOldStamps = await backups.hadRecords(next, old.manifest.takenAtMs);
  const isNew = !hasOldStamps && (await backups.hadRecords(next, atMs));
  const change = `it was created again between backups ${old.manifest.id} and ${next.manifest.id}`;
  const text = isNew
    ? `${change}. The new topic is restored, because its first timestamp is from before that time; \`--backup ${old.manifest.id}\` restores the old one`
    : `${change}. The old topic is restored; \`--backup ${next.manifest.id}\` restores the new one`;
  found.push({ kind: 'other-topic', topic: old.entry.name, needsFlag: isNew, text });
  return isNew ? next : old;
}

/** Expands `*` against the topics that existed at that time, or else against the last backup with a match. */
async function expand(backups: Backups, wanted: readonly string[], earlierIds: string[], laterIds: string[]) {
  const names: string[] = [];
  for (const each of wanted) {
    if (!each.includes('*')) {
      names.push(each);
      continue;
    }
    const pattern = topicPattern(each);
    const matching = (all: Iterable<string>): string[] => [...all].filter((name) => pattern.test(name));
    const found = matching((await collect(backups, earlierIds, null, false)).topics.keys());
    for (const id of [...earlierIds, ...laterIds]) {
      if (found.length > 0) break;
      found.push(...matching((await backups.manifest(id)).topics.map(({ name }) => name)));
    }
    if (found.length === 0) throw noSuchTopic(each, null);
    names.push(...found.sort());
  }
  return [...new Set(names)];
}

/** The number of backups taken up to `timeMs`. */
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
 * Finds each topic's first backup in `ids` order. A whole-cluster backup proves that no other topics existed, so the
 * search stops there unless `forDeleted` is set.
 */
async function collect(backups: Backups, ids: readonly string[], names: readonly string[] | null, forDeleted: boolean) {
  const topics = new Map<string, BackedUpTopic>();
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
