/**
 * Where each topic, group and transactional ID of a mirror is (docs/decisions/0054). A topic is here from its cutover
 * on, and the locations of groups follow from their topics, so the two cannot disagree. Pure.
 */
import * as v from 'valibot';
import * as shape from '#engine/base/json-shapes.ts';
import type { MirrorDefinition } from '#engine/base/mirror.ts';
import type { MirrorStore, MirrorTable } from '#engine/base/mirror-store.ts';
import { byLocation, locations, type MirrorLocation, type MirrorLocations } from '#engine/protocol/mirror-report.ts';

/** A `missing` topic is selected, but cannot be copied. */
export type CopyState = 'missing' | 'copied' | 'promoted';

export interface GroupRow {
  /** The mirror's topics in which the group has or had offsets at the source. */
  readonly topics: readonly string[];
  /** Its consumers have run here, and the source's offsets have not replaced theirs since. */
  readonly isUsedHere: boolean;
  readonly deadLetterTopic?: string | undefined;
}

export interface LocatedGroup extends GroupRow {
  readonly location: MirrorLocation;
}

const topicShape = shape.fields<{ state: CopyState }>({ state: shape.oneOf('missing', 'copied', 'promoted') });
const groupShape = shape.fields<GroupRow>({
  topics: v.array(v.string()),
  isUsedHere: v.boolean(),
  deadLetterTopic: v.optional(v.string()),
});
const locationShape = shape.fields<{ location: MirrorLocation }>({ location: shape.oneOf(...locations) });

function rowsOf<T>(table: MirrorTable<T>): [string, T][] {
  return [...table.keys()].flatMap((key) => {
    const row = table.get(key);
    return row === undefined ? [] : [[key, row]];
  });
}

export class LocationTable {
  readonly groupRows: MirrorTable<GroupRow>;
  private readonly topicRows: MirrorTable<{ state: CopyState }>;
  private readonly transactionalIdRows: MirrorTable<{ location: MirrorLocation }>;
  private readonly definition: MirrorDefinition;

  constructor(store: MirrorStore, definition: MirrorDefinition) {
    this.topicRows = store.table('topics', topicShape);
    this.groupRows = store.table('groups', groupShape);
    this.transactionalIdRows = store.table('transactionalIds', locationShape);
    this.definition = definition;
  }

  /** The topics whose cutover has begun, under this mirror or an earlier one. */
  movedTopics(): Set<string> {
    const { state, stoppedTopics = [] } = this.definition;
    const hasMoved = (row: { state: CopyState }) =>
      row.state === 'promoted' || (row.state === 'copied' && state === 'STOPPED');
    return new Set([...stoppedTopics, ...rowsOf(this.topicRows).flatMap(([name, row]) => (hasMoved(row) ? name : []))]);
  }

  groups(): Map<string, LocatedGroup> {
    const moved = this.movedTopics();
    const locate = ({ topics, isUsedHere }: GroupRow): MirrorLocation => {
      const movedCount = topics.filter((topic) => moved.has(topic)).length;
      if (movedCount === topics.length) return 'here';
      return movedCount > 0 || isUsedHere ? 'moving' : 'source';
    };
    return new Map(rowsOf(this.groupRows).map(([name, row]) => [name, { ...row, location: locate(row) }]));
  }

  /** A topic that has moved stays here when the source deletes it or the mirror excludes it. */
  setTopics(states: ReadonlyMap<string, CopyState>): void {
    const moved = this.movedTopics();
    for (const name of [...this.topicRows.keys()])
      if (!states.has(name) && !moved.has(name)) this.topicRows.delete(name);
    for (const name of moved) if (states.get(name) !== 'copied') this.topicRows.set(name, { state: 'promoted' });
    for (const [name, state] of states) if (state === 'copied' || !moved.has(name)) this.topicRows.set(name, { state });
  }

  /** The topics are mirrored again, so their groups move back with them. */
  moveBack(topics: ReadonlySet<string>): void {
    for (const [name, row] of rowsOf(this.groupRows))
      if (row.topics.some((topic) => topics.has(topic))) this.groupRows.set(name, { ...row, isUsedHere: false });
  }

  setTransactionalIds(found: ReadonlyMap<string, MirrorLocation>): void {
    for (const name of [...this.transactionalIdRows.keys()])
      if (!found.has(name)) this.transactionalIdRows.delete(name);
    for (const [name, location] of found) this.transactionalIdRows.set(name, { location });
  }

  /** Only commands know which topics are still read-only, so no topic is reported as moving. */
  report(): MirrorLocations {
    const [moved, groups] = [this.movedTopics(), this.groups()];
    const topics = moved.union(new Set(this.topicRows.keys()));
    const isStopped = this.definition.state === 'STOPPED';
    const awaited = groups
      .values()
      .flatMap(({ location, deadLetterTopic: topic }) => (location === 'source' || topic === undefined ? [] : [topic]))
      .filter((topic) => !moved.has(topic) && this.topicRows.get(topic)?.state === 'copied');
    return {
      topics: byLocation(topics.values().map((name) => [name, moved.has(name) ? 'here' : 'source'])),
      groups: byLocation(groups.entries().map(([name, { location }]) => [name, location])),
      transactionalIds: byLocation(
        rowsOf(this.transactionalIdRows).map(([name, { location }]) => [name, isStopped ? 'here' : location]),
      ),
      awaitedTopics: [...new Set(awaited)].sort(),
    };
  }
}
