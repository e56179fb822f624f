/** The groups of a backup: their kinds, configuration and offsets. */
import { resourceType } from '#client/describe-configs.ts';
import { throwIfError } from '#client/errors.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { requestsAtOnce } from '../common/requests-at-once.ts';
import type { TopicPoint } from './consistent-point.ts';
import type { Commit, GroupEntry, GroupOffset, GroupsPart, Manifest } from './format/manifest.ts';
import { type KnownOffset, OffsetReplay } from './offset-replay.ts';
import { readSettings } from './settings.ts';
import { type BackupReadContext, LogTruncated, StartMoved, StoredLog } from './stored-log.ts';

const types = ['classic', 'consumer', 'streams', 'share'] as const;

export interface EarlierGroups {
  readonly manifest: Manifest;
  readonly part: GroupsPart;
}

export class GroupReader {
  private readonly readContext: BackupReadContext;

  private readonly earlier: EarlierGroups | null;
  private replay = new OffsetReplay();
  private historyFromMs = 0;
  private log: TopicPoint | null = null;
  private listed: { name: string; type: GroupEntry['type'] }[] = [];
  private shareOffsets: KnownOffset[] = [];

  constructor(reading: BackupReadContext, earlier: EarlierGroups | null) {
    this.readContext = reading;
    this.earlier = earlier;
  }

  /** Runs before the consistent point is taken, so that no share group's start offset exceeds it. */
  async readShareGroups(): Promise<void> {
    const { client } = this.readContext;
    this.listed = (await client.admin.listGroups()).visible.map(({ groupId, groupType }) => {
      return { name: groupId, type: types.find((type) => type === groupType.toLowerCase()) ?? 'classic' };
    });
    this.shareOffsets = [];
    const names = this.listed.filter(({ type }) => type === 'share').map(({ name }) => name);
    await inParallel(names, requestsAtOnce, async (group) => {
      const request = { groups: [{ groupId: group, topics: null }] };
      const { groups } = await client.call(apiKey.DescribeShareGroupOffsets, request, { coordinatorOf: { group } });
      for (const response of groups) throwIfError(response.errorCode, `share group ${group}`, response.errorMessage);
      for (const { topicName: topic, topicId, partitions } of groups.flatMap(({ topics }) => topics)) {
        for (const { partitionIndex: partition, startOffset, leaderEpoch, errorCode: code } of partitions) {
          if (code === errorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
          throwIfError(code, `share group ${group} in partition ${topic}-${partition}`);
          const state = { offset: Number(startOffset), leaderEpoch, metadata: '', timeMs: Date.now(), logOffset: -1 };
          if (startOffset >= 0) this.shareOffsets.push({ group, topic, topicId, partition, ...state, history: [] });
        }
      }
    });
  }

  /**
   * Reads the commits up to a consistent point. Like a partition copy, returns the reason if another round is needed.
   */
  async readCommits(log: TopicPoint | null, takenAtMs: number): Promise<'truncated' | 'compacted' | null> {
    if (log === null) return null;
    const logs = log.ends.map((_, partition) => new StoredLog(this.readContext, log.topic, partition));
    if (this.log === null) await this.resume(log, logs, takenAtMs);
    this.log = log;
    let isOvertaken = false;
    try {
      await inParallel(logs.entries(), 4, async ([partition, stored]) => {
        const { offset, epoch } = this.replay.position(partition);
        const end = log.ends[partition]!;
        if (!(await stored.agrees(epoch, offset))) throw new LogTruncated();
        for await (const batches of stored.batches(Math.max(offset, log.starts[partition]!), end)) {
          if (this.replay.replay(partition, batches) && stored.highWatermark > end) isOvertaken = true;
        }
        if (this.replay.position(partition).offset < end && stored.highWatermark > end) isOvertaken = true;
      });
    } catch (error) {
      if (!(error instanceof LogTruncated || error instanceof StartMoved)) throw error;
      this.replay = new OffsetReplay();
      this.historyFromMs = 0;
      return 'truncated';
    }
    return isOvertaken ? 'compacted' : null;
  }

  /** Resumes from the previous backup, unless tombstones may have been compacted away since. */
  private async resume({ topic }: TopicPoint, logs: readonly StoredLog[], takenAtMs: number): Promise<void> {
    const { manifest, part } = this.earlier ?? {};
    if (manifest === undefined || part?.resume?.topicId !== topic.id) return;
    const settings = (await readSettings(this.readContext.client, 'topic', [topic.name])).get(topic.name);
    const isRecent = takenAtMs - manifest.takenAtMs < (settings?.deleteRetentionMs ?? 0);
    if (!isRecent || part.resume.partitions.length !== logs.length) return;
    const ids = new Map(manifest.topics.map(({ name, id }) => [name, id]));
    const offsets = part.groups.flatMap(({ name: group, offsets }) =>
      offsets.flatMap((each) => (each.logOffset < 0 ? [] : { ...each, group, topicId: ids.get(each.topic) ?? null })),
    );
    this.replay.load(offsets, part.resume.partitions);
    this.historyFromMs = manifest.takenAtMs;
  }

  /**
   * Returns the groups with their offsets for these topics. A partial backup includes only the groups that consume
   * them.
   *
   * @param canResume false if a topic was omitted, because the next backup would then miss its offsets.
   */
  async finish(topics: readonly TopicPoint[], isOfAll: boolean, canResume: boolean): Promise<GroupsPart> {
    const { client } = this.readContext;
    const points = new Map(topics.map((each) => [each.topic.name, each]));
    const offsets = new Map<string, GroupOffset[]>();
    const endOf = ({ topic, topicId, partition }: Pick<KnownOffset, 'topic' | 'topicId' | 'partition'>) => {
      const point = points.get(topic);
      return topicId === null || topicId === point?.topic.id ? point?.ends[partition] : undefined;
    };
    const upTo = (end: number, history: readonly Commit[]): Commit[] =>
      history.map((commit) => ({ ...commit, offset: Math.min(commit.offset, end) }));
    for (const { group, topicId, ...each } of [...this.replay.offsets, ...this.withEarlierStarts()]) {
      const end = endOf({ ...each, topicId });
      if (end === undefined) continue;
      const history = upTo(end, each.history);
      if (!offsets.has(group)) offsets.set(group, []);
      offsets.get(group)!.push({ ...each, offset: Math.min(each.offset, end), history });
    }
    const response = await client.call(apiKey.ListConfigResources, { resourceTypes: [resourceType.group] });
    throwIfError(response.errorCode, 'the configuration of groups');
    const configured = response.configResources
      .map(({ resourceName }) => resourceName)
      .filter((name) => isOfAll || offsets.has(name));
    const settings = await readSettings(client, 'group', configured);
    const kinds = new Map(this.listed.map(({ name, type }) => [name, type]));
    const groups = [...new Set([...offsets.keys(), ...configured])].sort().map((name): GroupEntry => {
      const type = kinds.get(name) ?? (offsets.has(name) ? 'classic' : null);
      return { name, type, configs: settings.get(name)?.own ?? {}, offsets: offsets.get(name) ?? [] };
    });
    const { log, replay, historyFromMs } = this;
    const partitions = log?.ends.map((_, partition) => replay.resumePosition(partition)) ?? [];
    const resume = log !== null && canResume ? { topicId: log.topic.id, partitions } : null;
    const deleted = replay.deleted.flatMap(({ topicId, ...each }) => {
      const end = endOf({ ...each, topicId });
      return end === undefined ? [] : { ...each, history: upTo(end, each.history) };
    });
    const incomplete = replay.incompleteUntilMs === null ? {} : { incompleteUntilMs: replay.incompleteUntilMs };
    return { groups, historyFromMs, historyStepMs: replay.stepMs, ...incomplete, deleted, resume };
  }

  /** A share group's history consists of its start offsets in the previous backup. */
  private withEarlierStarts(): KnownOffset[] {
    const ids = new Map(this.earlier?.manifest.topics.map(({ name, id }) => [name, id]));
    const before = new Map(
      this.earlier?.part.groups
        .filter(({ type }) => type === 'share')
        .flatMap(({ name, offsets }) =>
          offsets.map((each) => [`${ids.get(each.topic)} ${each.partition} ${name}`, each]),
        ),
    );
    return this.shareOffsets.map((each) => {
      const known = before.get(`${each.topicId} ${each.partition} ${each.group}`);
      if (known === undefined) return each;
      const { timeMs, offset } = known;
      return offset === each.offset ? { ...each, timeMs } : { ...each, history: [{ timeMs, offset }] };
    });
  }
}
