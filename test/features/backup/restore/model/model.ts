/**
 * Models the committed state over time, and the valid results of a restore. It ignores segments, markers and manifests.
 */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { DifferenceKind, RestoreDifference } from '#features/backup/restore/differences.ts';

export interface ModelRecord {
  readonly offset: number;
  readonly key: string;
  /** Null for a tombstone. */
  readonly value: string | null;
}

export interface Log {
  startOffset: number;
  /** The committed records in offset order, including deleted and compacted ones. */
  records: ModelRecord[];
  /** Committed offsets, by group. */
  offsets: Record<string, number>;
}

export interface TopicState {
  configs: Record<string, string>;
  logs: Log[];
}

export interface ModelTopic extends TopicState {
  /** Changes when the topic is created again or restored. */
  incarnation: number;
}

export type State = Map<string, ModelTopic>;

/** The state after one step, which took effect at some moment of this span. Steps do not share a millisecond. */
export interface Moment {
  readonly fromMs: number;
  readonly toMs: number;
  readonly state: State;
}

export interface ModelBackup {
  readonly id: string;
  readonly timeMs: number;
  readonly state: State;
}

export interface Restored {
  /** `timeMs` is the point in time to which the plan restores the topic. */
  readonly topics: ReadonlyMap<string, TopicState & { readonly timeMs: number }>;
  readonly differences: readonly RestoreDifference[];
}

/** The value prefix of records whose timestamps are backdated by a minute. */
export const replayed = 'replayed';

export class Model {
  state: State = new Map();
  readonly moments: Moment[] = [{ fromMs: 0, toMs: 0, state: new Map() }];
  /** The backups that prune has kept, oldest first. */
  backups: ModelBackup[] = [];
  /** The names of topics that have been compacted at some time. */
  readonly compacted = new Set<string>();

  record(fromMs: number, toMs: number): void {
    this.moments.push({ fromMs, toMs, state: structuredClone(this.state) });
  }

  /** Throws unless the restore matches a possible state at `atMs`, or has reported how it differs. */
  check(restored: Restored, atMs: number, wanted: string | null): void {
    const faults: string[] = [];
    for (const state of this.statesAt(atMs)) {
      try {
        this.checkAgainst(restored, state, atMs, wanted);
        return;
      } catch (error) {
        if (!(error instanceof assert.AssertionError)) throw error;
        faults.push(error.message);
      }
    }
    assert.fail(faults.join('\nAnd compared with the state after that step: '));
  }

  /** Within a step, the state is the one before it or the one after it, and never a mixture. */
  private statesAt(timeMs: number): State[] {
    const index = this.moments.findLastIndex(({ fromMs }) => fromMs <= timeMs);
    const isWithin = timeMs <= this.moments[index]!.toMs;
    return this.moments.slice(isWithin ? index - 1 : index, index + 1).map(({ state }) => state);
  }

  private checkAgainst({ topics, differences }: Restored, state: State, atMs: number, wanted: string | null): void {
    const before = this.backups.findLast(({ timeMs }) => timeMs <= atMs);
    const after = this.backups.find(({ timeMs }) => timeMs > atMs);
    for (const [name, { incarnation }] of state) {
      const isSaved = [before, after].some((backup) => backup?.state.get(name)?.incarnation === incarnation);
      if (!isSaved || topics.has(name) || (wanted ?? name) !== name) continue;
      assert.ok(new ReportedDifferences(differences, name).has('left-out'), `${name} is missing`);
      assert.ok(
        state.get(name)!.logs.every(({ records }) => records.length === 0),
        `${name} had records`,
      );
    }
    for (const [name, topic] of topics) {
      const announced = new ReportedDifferences(differences, name);
      if (announced.flags('other-topic')) continue;
      if (topic.timeMs !== atMs) {
        assert.ok(announced.has('earlier-state'), `${name} is of another time`);
        const backup = this.backups.findLast((each) => each.timeMs <= atMs && each.state.has(name));
        assert.equal(topic.timeMs, backup?.timeMs, `${name} is not of its last backup`);
        this.checkExact(name, topic, backup!.state.get(name)!);
        continue;
      }
      // Only the later backup's incarnation can have the state of a time between two backups.
      const later = this.backups.find((each) => each.timeMs >= atMs && each.state.has(name))!.state.get(name)!;
      const earlier = this.backups.findLast((each) => each.timeMs <= atMs && each.state.has(name))?.state.get(name);
      const saved = earlier?.incarnation === later.incarnation ? earlier : later;
      assert.deepEqual(topic.configs, saved.configs, `configuration of ${name}`);
      const then = state.get(name);
      if (then?.incarnation === later.incarnation) this.checkBetween(name, topic, then, later, announced);
      else assert.ok(saved === later && announced.has('configuration'), `${name} did not exist`);
    }
  }

  /** Checks a topic against a state that a backup captured exactly. */
  checkExact(name: string, topic: TopicState, expected: TopicState): void {
    assert.deepEqual(topic.configs, expected.configs, `configuration of ${name}`);
    assert.equal(topic.logs.length, expected.logs.length, `partitions of ${name}`);
    for (const [partition, log] of topic.logs.entries()) {
      const { startOffset, records, offsets } = expected.logs[partition]!;
      assert.deepEqual(
        [log.startOffset, log.offsets],
        [startOffset, offsets],
        `start and groups of ${name}-${partition}`,
      );
      this.checkRecords(name, partition, log, records);
    }
  }

  private checkBetween(
    name: string,
    topic: TopicState,
    then: TopicState,
    later: TopicState,
    announced: ReportedDifferences,
  ) {
    if (!isDeepStrictEqual(topic.configs, then.configs)) assert.ok(announced.has('configuration'));
    if (topic.logs.length !== then.logs.length)
      assert.ok(announced.has('partitions') || announced.has('configuration'));
    assert.ok(this.compacted.has(name) || !announced.has('compacted'), `${name} was never compacted`);
    for (const { records } of then.logs.slice(topic.logs.length))
      assert.deepEqual(records, [], `${name} lost a partition`);
    for (const [partition, log] of topic.logs.entries()) {
      const where = `${name}-${partition}`;
      const expected = then.logs[partition] ?? { startOffset: 0, records: [], offsets: {} };
      const says = (kind: DifferenceKind) => announced.has(kind, partition);
      if (log.startOffset < expected.startOffset) assert.ok(says('deleted-records'), `start of ${where}`);
      if (log.startOffset > expected.startOffset) assert.ok(says('missing-records'), `start of ${where}`);
      const isFlagged = (['missing-records', 'compacted', 'transaction'] as const).some((kind) =>
        announced.flags(kind, partition),
      );
      if (isFlagged) {
        assertAmong(log.records, later.logs[partition]!.records, where);
        continue;
      }
      const lastOffset = expected.records.at(-1)?.offset ?? -1;
      const isLate = ({ offset, value }: ModelRecord) => offset > lastOffset && value?.startsWith(replayed);
      // Without an earlier backup, the plan says that the timestamps alone decide.
      const mayBeLate = says('timestamps') || announced.has('configuration', partition, true);
      const records = mayBeLate ? log.records.filter((each) => !isLate(each)) : log.records;
      this.checkRecords(name, partition, { ...log, records }, expected.records);
      for (const group of Object.keys({ ...log.offsets, ...expected.offsets })) {
        if (announced.hasGroup(group) || announced.flagsAny('transaction')) continue;
        assert.equal(log.offsets[group], expected.offsets[group], `${group} in ${where}`);
      }
    }
  }

  /** A compacted log may lack any record that a later one has replaced. */
  private checkRecords(name: string, partition: number, log: Log, all: readonly ModelRecord[]): void {
    const expected = all.filter(({ offset }) => offset >= log.startOffset);
    const where = `${name}-${partition}`;
    if (this.compacted.has(name)) {
      assertAmong(log.records, expected, where);
      assert.deepEqual(tableOf(log.records), tableOf(expected), `keys of ${where}`);
    } else assert.deepEqual(log.records, expected, `records of ${where}`);
  }
}

function assertAmong(records: readonly ModelRecord[], all: readonly ModelRecord[], where: string): void {
  const known = new Map(all.map((each) => [each.offset, each]));
  for (const each of records) assert.deepEqual(each, known.get(each.offset), `${where} has an uncommitted record`);
}

function tableOf(records: readonly ModelRecord[]): Map<string, string | null> {
  return new Map([...new Map(records.map(({ key, value }) => [key, value]))].filter(([, value]) => value !== null));
}

/** The differences that the plan reported for one topic. */
class ReportedDifferences {
  private readonly all: readonly RestoreDifference[];
  private readonly own: readonly RestoreDifference[];

  constructor(all: readonly RestoreDifference[], topic: string) {
    this.all = all;
    this.own = all.filter((each) => (each.topic ?? topic) === topic);
  }

  /** With `isNamed`, differences that apply to all topics do not count. */
  has(kind: DifferenceKind, partition?: number, isNamed = false): boolean {
    return this.ofKind(kind, partition).some(({ topic }) => !isNamed || topic !== null);
  }

  flags(kind: DifferenceKind, partition?: number): boolean {
    return this.ofKind(kind, partition).some(({ needsFlag }) => needsFlag);
  }

  flagsAny(kind: DifferenceKind): boolean {
    return this.all.some((each) => each.kind === kind && each.needsFlag);
  }

  hasGroup(group: string): boolean {
    return this.ofKind('offsets').some(({ groups }) => groups?.includes(group) ?? true);
  }

  private ofKind(kind: DifferenceKind, partition?: number): RestoreDifference[] {
    const isThere = ({ partitions }: RestoreDifference) =>
      partition === undefined || (partitions?.includes(partition) ?? true);
    return this.own.filter((each) => each.kind === kind && isThere(each));
  }
}
