/** The task that copies the offsets and configs of groups. */

import { isError, partitionName } from '#client/call-leaders.ts';
import type { TopicPartition } from '#client/cluster.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { anyOf, type Selection } from '#engine/base/mirror-selection.ts';
import type { ListedGroup } from '#engine/protocol/generated/list-groups-response.js';
import type { MirroredTopic } from '#engine/threads/mirror-task.ts';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import { reportOf, surveyBrokers } from '../admin/brokers.ts';
import {
  hasMembers,
  isShareGroup,
  type PartitionPosition,
  positionsIfAny,
  readPositions,
  writePositions,
} from '../admin/group-positions.ts';
import { type QueuePosition, queuePositions, redeliveryText } from '../admin/queue-positions.ts';
import { DivergedPartitions } from './diverged-partitions.ts';
import { Findings } from './findings.ts';
import { GroupConfigs } from './group-configs.ts';
import { type SourceGroup, watchGroup } from './group-watch.ts';
import { OffsetActivity } from './offset-activity.ts';
import { OffsetBarrier } from './offset-barrier.ts';
import { OffsetDelay } from './offset-delay.ts';
import { CopiedOffsets, clamped, type LogBounds, type WriteRule } from './offset-plan.ts';
import type { PromotionScope } from './promotion-scope.ts';
import { awaitRecords } from './record-arrival.ts';
import { rewrittenOffsets } from './rewritten-offsets.ts';
import { groupSelection } from './selection.ts';
import { listSource, withOriginals } from './source-topics.ts';
import type { SyncContext } from './sync-context.ts';
import type { CopiedMoment, RunKind } from './sync-runner.ts';

/** Far below the default of `offsets.retention.minutes`, which is a week. */
const renewalIntervalMs = 3_600_000;
const offsetsTopic = '__consumer_offsets';
const heldBackText = "The newest offsets of groups wait until the source's records of the same moment have arrived.";

type Topics = ReadonlyMap<string, MirroredTopic>;
type Groups = ReadonlyMap<string, ListedGroup>;
type PositionsByGroup = Map<ListedGroup, readonly PartitionPosition[]>;

/** The source's offsets, by the state of their counterparts here. */
interface Counterparts {
  /** Lowered for a truncation. */
  readonly lowered: Set<PartitionPosition>;
  readonly absent: ReadonlySet<PartitionPosition>;
}

export class GroupSync {
  readonly copied: CopiedOffsets;
  private readonly activity = new OffsetActivity();
  private readonly barrier = new OffsetBarrier();
  private readonly delay = new OffsetDelay();
  private readonly context: SyncContext;
  private readonly configs: GroupConfigs;
  private renewedAtMs = performance.now();

  constructor(context: SyncContext) {
    this.context = context;
    this.copied = new CopiedOffsets(context.options.store);
    this.configs = new GroupConfigs(context);
  }

  async run(findings: Findings, kind: RunKind, scope?: PromotionScope): Promise<CopiedMoment> {
    const { context } = this;
    const { topics } = await listSource(context, [offsetsTopic]);
    if (topics.get(offsetsTopic)?.hasOfflinePartitions) {
      findings.block(`Some groups cannot be listed, because the source has offline partitions of ${offsetsTopic}.`);
    }
    const isSelected = groupSelection(context.definition);
    const listed = await context.fromSource((source) => source.admin.groups());
    // While a coordinator moves, two brokers may list a group.
    const groups = new Map(listed.filter(({ groupId }) => isSelected(groupId)).map((each) => [each.groupId, each]));
    this.activity.keepOnly(groups);
    const own = context.ownTopics();
    context.listed.groups = new Set(listed.map(({ groupId }) => groupId));
    const found = await this.readSource([...groups.values()], own, findings, scope);
    const positions: PositionsByGroup = new Map(
      found.flatMap((each) => (each.copied.length > 0 ? [[each.group, each.copied]] : [])),
    );
    const copied = this.copied.groups();
    const localGroups = found.length + copied.size === 0 ? [] : await context.local.admin.groups();
    const here = new Map(localGroups.map((group) => [group.groupId, group]));
    const { lowered, absent } = await this.locate(found, copied, here, findings);
    for (const { group } of found) copied.delete(group.groupId);
    await this.checkPreviouslyCopied(copied, here, own, findings);
    findings.count = found.filter(({ group: { groupId: group }, copied, watched }) =>
      [...copied, ...watched].some(({ topic }) => scope?.needs({ topic, group }) ?? true),
    ).length;
    if (context.definition.state === 'STOPPED') return;
    const isRenewal = kind === 'periodic' && performance.now() - this.renewedAtMs > renewalIntervalMs;
    const rule = kind === 'final' ? 'differences' : isRenewal ? 'renewal' : 'changes';
    if (rule === 'changes') {
      // Skip the log lookups for idle groups.
      for (const [group, all] of positions) {
        const changed = new Set(this.copied.changedIn(group.groupId, all));
        positions.set(
          group,
          all.filter((position) => changed.has(position) || lowered.has(position)),
        );
      }
    }
    // The last run of a promotion follows the proof that its topics are complete.
    const isComplete = kind === 'final' ? scope?.includes : undefined;
    const moment = await this.holdBack(positions, { lowered, absent }, isComplete, kind, findings);
    if (moment === undefined) this.delay.clear();
    if (lowered.size > 0) await this.omitRewritten(positions, lowered, findings);
    await this.write(await this.clamp(positions, lowered, own, findings), here, rule, findings);
    if (isRenewal) this.renewedAtMs = performance.now();
    await this.configs.copy([...groups.values()], findings);
    return moment;
  }

  /**
   * Watches the groups of topics that have moved, and stores which groups run here. It must precede the copying.
   */
  private async locate(
    found: readonly SourceGroup[],
    copied: ReadonlyMap<string, ReadonlySet<string>>,
    here: Groups,
    all: Findings,
  ): Promise<Counterparts> {
    const { context } = this;
    const { groupRows } = context.locations;
    const [own, moved] = [context.ownTopics(), context.locations.movedTopics()];
    const atSource = new Map(found.map((each) => [each.group.groupId, each]));
    const isSelected = groupSelection(context.definition);
    const [lowered, absent] = [new Set<PartitionPosition>(), new Set<PartitionPosition>()];
    const names = new Set([...atSource.keys(), ...copied.keys(), ...groupRows.keys()]);
    await inParallel(names, requestsAtOnce, (group) =>
      all.about({ group }).attempt(`The offsets of group ${group} cannot be read here`, async () => {
        const [source, listed, row] = [atSource.get(group), here.get(group), groupRows.get(group)];
        const local = listed === undefined ? [] : (await readPositions(context.local, listed, () => true)).positions;
        if (source !== undefined) {
          for (const each of this.copied.loweredIn(group, source.copied, local, isShareGroup(source.group)))
            lowered.add(each);
          const committed = new Set(local.map(partitionName));
          for (const each of source.copied) if (!committed.has(partitionName(each))) absent.add(each);
          await watchGroup(context, this.copied, source, local, all);
        }
        if (!context.isStoreRead) return;
        const read = [...(source?.copied ?? []), ...(source?.watched ?? [])].map(({ topic }) => topic);
        const known = new Set([...read, ...(copied.get(group) ?? []), ...(row?.topics ?? [])]);
        const topics = [...known].filter((topic) => own.has(topic) || moved.has(topic)).sort();
        const exists = source !== undefined || listed !== undefined;
        if (!exists || topics.length === 0 || !isSelected(group)) return groupRows.delete(group);
        const inCopied = local.filter(({ topic }) => own.has(topic));
        // Earlier releases stored only whether a group has kept its own offsets.
        const wasUsed = row?.isUsedHere ?? this.copied.hasKept(group, inCopied);
        const isUsedHere =
          listed !== undefined &&
          (wasUsed ||
            this.copied.hasOwnCommit(group, inCopied, source?.copied ?? []) ||
            (await hasMembers(context.local, listed)));
        groupRows.set(group, { topics, isUsedHere, deadLetterTopic: row?.deadLetterTopic });
      }),
    );
    return { lowered, absent };
  }

  /** Only groups with offsets in the mirror's topics. */
  private async readSource(groups: readonly ListedGroup[], own: Topics, all: Findings, scope?: PromotionScope) {
    const found: SourceGroup[] = [];
    const { watchedTopics } = this.context;
    await inParallel(groups, requestsAtOnce, (group) => {
      const { groupId } = group;
      const findings = all.about({ group: groupId });
      return findings.attempt(`The offsets of group ${groupId} cannot be read at the source`, async () => {
        // Check for members before reading the offsets, because a member commits when it leaves.
        const needsMembers = scope !== undefined || watchedTopics.size > 0;
        const isActive = needsMembers && (await this.context.fromSource((source) => hasMembers(source, group)));
        const { positions: reported, pendingTopics } = await this.context.fromSource((source) =>
          readPositions(source, group, (topic) => own.has(topic) || watchedTopics.has(topic)),
        );
        const isEmpty = scope === undefined ? group.groupState === 'Empty' : !isActive;
        const queues = isShareGroup(group) ? await this.readQueues(groupId, reported, isEmpty) : null;
        const read = queues ?? reported;
        const { positions = [], watched = [] } = Object.groupBy(read, ({ topic }) =>
          own.has(topic) ? 'positions' : 'watched',
        );
        const isNeeded = (topic: string) => scope?.needs({ topic }) ?? true;
        if (pendingTopics.some(isNeeded))
          findings.wait(`Group ${groupId} has offsets in an open transaction at the source.`);
        if (read.length > 0) found.push({ group, hasMembers: isActive, copied: positions, watched });
        this.activity.observe(groupId, positions, performance.now());
        const needed = positions.filter(({ topic }) => isNeeded(topic));
        if (needed.length === 0) return;
        const blocker = isActive
          ? `Group ${groupId} still has members at the source.`
          : this.activity.blocker(group, needed, scope?.quietMs ?? 0, performance.now());
        if (blocker !== null) findings.wait(blocker);
        const moving = queues?.filter(({ topic }) => own.has(topic) && isNeeded(topic)) ?? [];
        if (isEmpty) await this.checkRedeliveries(group, moving, findings);
      });
    });
    return found;
  }

  /**
   * Checks previously copied groups that this run did not copy. Listings omit unauthorized groups, so each is requested
   * by name.
   */
  private async checkPreviouslyCopied(
    former: ReadonlyMap<string, ReadonlySet<string>>,
    here: Groups,
    own: Topics,
    all: Findings,
  ) {
    const { context } = this;
    const [isSelected, isExcluded] = [groupSelection(context.definition), anyOf(context.definition.groupsExclude)];
    const gone = new Set(former.keys().filter((group) => !here.has(group) || isExcluded(group)));
    if (gone.size > 0) this.copied.forgetGroups(gone);
    await inParallel(former, requestsAtOnce, async ([group, copiedTopics]) => {
      if (gone.has(group) || !copiedTopics.values().some((topic) => own.has(topic))) return;
      const findings = all.about({ group });
      if (!isSelected(group))
        return findings.refuse(
          `Group ${group} is no longer copied, because the mirror's patterns do not match it. Exclude it, or delete it here.`,
        );
      await findings.attempt(`The offsets of group ${group} cannot be read at the source`, async () => {
        const isOwn = (topic: string) => own.has(topic);
        if ((await context.fromSource((source) => positionsIfAny(source, here.get(group)!, isOwn))).length > 0)
          findings.block(`The source has offsets of group ${group}, but does not list it.`);
        else findings.skip(`Group ${group} no longer has offsets at the source, and keeps its last ones here.`);
      });
    });
  }

  private readQueues(group: string, reported: readonly PartitionPosition[], readsState: boolean) {
    const earlierOffset = (partition: TopicPartition) => this.copied.lastCopy(group, partition).offset;
    return this.context.fromSource((source) => queuePositions(source, group, reported, { readsState, earlierOffset }));
  }

  /** A promotion must not redeliver records. Those that workers here have passed no longer count. */
  private async checkRedeliveries(group: ListedGroup, positions: readonly QueuePosition[], findings: Findings) {
    if (positions.every(({ finishedCount }) => finishedCount === 0)) return;
    const text = redeliveryText(group.groupId, positions, await positionsIfAny(this.context.local, group, () => true));
    if (text !== null) findings.block(text);
  }

  /** Replaces the offsets that have advanced with the newest ones that the `OffsetBarrier` lets pass. */
  private async holdBack(
    byGroup: PositionsByGroup,
    { lowered, absent }: Counterparts,
    isComplete: Selection | undefined,
    kind: RunKind,
    findings: Findings,
  ): Promise<CopiedMoment> {
    const lastOffset = (group: string, each: PartitionPosition) => this.copied.lastCopy(group, each).offset;
    const mustWait = (group: string, each: PartitionPosition) =>
      each.offset > lastOffset(group, each) && isComplete?.(each.topic) !== true;
    const read = [...byGroup].map(([{ groupId }, all]) => [groupId, all] as const);
    if (!read.some(([group, all]) => all.some((each) => mustWait(group, each)))) {
      this.barrier.clear();
      return;
    }
    const { arrived, awaited } = await awaitRecords(this.context, this.barrier, read, await this.readTopicReports());
    if (awaited.length === 0) return;
    findings.isEarly = true;
    const failure = this.delay.heldBack(awaited, arrived?.atMs, performance.now());
    // A promotion checks the lag of its own topics, and must not wait for that of the others.
    if (failure !== null && kind === 'periodic') findings.block(failure);
    else findings.skip(heldBackText);
    for (const [group, all] of byGroup) {
      const passed = all.flatMap((each) => {
        if (!mustWait(group.groupId, each)) return each;
        const [earlier, last] = [arrived?.positionBefore(group.groupId, each), lastOffset(group.groupId, each)];
        if (earlier !== undefined && earlier.offset > last) {
          if (lowered.has(each)) lowered.add(earlier);
          return earlier;
        }
        // A consumer without an offset may start at the end of the log, and skip everything.
        return last < 0 && absent.has(each) ? { ...each, offset: 0, metadata: '' } : [];
      });
      byGroup.set(group, passed);
    }
    return arrived === null ? 'unchanged' : Math.floor(Date.now() - (performance.now() - arrived.atMs));
  }

  /** After a failover, these groups must read the records that have replaced those which they had consumed. */
  private async omitRewritten(byGroup: PositionsByGroup, lowered: ReadonlySet<PartitionPosition>, all: Findings) {
    const rewritten = await this.context.fromSource((source) => rewrittenOffsets(source, lowered));
    for (const [group, positions] of byGroup) {
      const others = positions.filter((each) => !rewritten.has(each));
      if (others.length === positions.length) continue;
      byGroup.set(group, others);
      all.skip(
        `Group ${group.groupId} keeps lowered offsets, because the source may have replaced records that it had read.`,
      );
    }
  }

  /**
   * Limits offsets to the records that both clusters have. `mirror recover` lowers offsets before it truncates, so they
   * are raised again only if the brokers, asked after the offsets and before the bounds were read, report no divergence.
   */
  private async clamp(
    byGroup: PositionsByGroup,
    lowered: ReadonlySet<PartitionPosition>,
    own: Topics,
    findings: Findings,
  ): Promise<PositionsByGroup> {
    const partitions = new Map<string, TopicPartition>();
    for (const positions of byGroup.values()) for (const each of positions) partitions.set(partitionName(each), each);
    const used = [...new Set([...partitions.values()].map(({ topic }) => topic))].map((name) => own.get(name)!);
    // The topics task reports deleted and recreated topics.
    const aboutTopics = new Findings();
    const originals = await withOriginals(this.context, used, aboutTopics);
    findings.waitFor(aboutTopics);
    const exists = ({ topic, partition }: TopicPartition) =>
      originals.has(topic) && partition < own.get(topic)!.partitionCount;
    const diverged = new DivergedPartitions(partitions.size === 0 ? [] : await this.readTopicReports(), own);
    const bounds = await this.readBounds([...partitions.values()].filter(exists), findings);
    const clampOne = (position: PartitionPosition) => {
      const known = bounds.get(partitionName(position));
      if (known === undefined) return [];
      if (lowered.has(position) && diverged.mayInclude(position)) {
        findings.isEarly = true;
        findings
          .about({ topic: position.topic })
          .wait(`Offsets in partition ${partitionName(position)} stay lowered until it agrees with the source.`);
        return [];
      }
      const highWatermark = Math.min(known.highWatermark, Math.max(diverged.offsetOf(position), known.logStartOffset));
      if (position.offset > highWatermark) findings.isEarly = true;
      return clamped(position, { ...known, highWatermark });
    };
    return new Map([...byGroup].map(([group, positions]) => [group, positions.flatMap(clampOne)]));
  }

  private async readTopicReports() {
    const brokers = await surveyBrokers(this.context.local);
    return brokers.flatMap((broker) => reportOf(broker, this.context.options.name)?.topics ?? []);
  }

  private async readBounds(partitions: readonly TopicPartition[], findings: Findings): Promise<Map<string, LogBounds>> {
    const read = (at: 'earliest' | 'latest') =>
      this.context.local.admin.tryOffsets(partitions.map(({ topic, partition }) => ({ topic, partition, at })));
    const [starts, ends] = await Promise.all([read('earliest'), read('latest')]);
    const bounds = new Map<string, LogBounds>();
    for (const [index, partition] of partitions.entries()) {
      const [name, start, end] = [partitionName(partition), starts[index]!, ends[index]!];
      if (isError(start) || isError(end)) {
        findings.isEarly = true;
        findings
          .about({ topic: partition.topic })
          .block(`Offsets in partition ${name} are not copied: ${[start, end].find(isError)!.message}`);
      } else bounds.set(name, { logStartOffset: start.offset, highWatermark: end.offset });
    }
    return bounds;
  }

  private async write(
    byGroup: PositionsByGroup,
    localGroups: Groups,
    rule: WriteRule,
    findings: Findings,
  ): Promise<void> {
    const { context, copied } = this;
    await inParallel(byGroup, requestsAtOnce, async ([group, wanted]) => {
      const { groupId } = group;
      if (wanted.length === 0) return;
      await findings.about({ group: groupId }).attempt(`The offsets of group ${groupId} are not copied`, async () => {
        const here = localGroups.get(groupId);
        const isActive = here !== undefined && (await hasMembers(context.local, here));
        // The offsets of share groups and active groups do not expire, and setting a start offset discards delivery
        // state.
        const ownRule = rule === 'renewal' && (isActive || isShareGroup(group)) ? 'changes' : rule;
        const local =
          here === undefined && isShareGroup(group)
            ? []
            : (await readPositions(context.local, group, () => true)).positions;
        // Start offsets have no metadata to distinguish a truncation from a replay.
        const { write, kept } = copied.plan(groupId, wanted, local, ownRule, !isShareGroup(group));
        if (kept.length > 0) findings.skip(`Group ${groupId} keeps the offsets that it has committed here.`);
        const unwritten = new Set(isActive ? write : []);
        for (const { topic } of unwritten) {
          findings
            .about({ group: groupId, topic })
            .block(
              `The offsets of group ${groupId} are not copied, because it has members here, and the source has newer ones.`,
            );
        }
        if (write.length > 0 && !isActive) await writePositions(context.local, group, write);
        // The source's consumers have overtaken those that ran here, as after a drill on a standby.
        const row = context.locations.groupRows.get(groupId);
        if (row?.isUsedHere && !isActive && kept.length === 0 && copied.changedIn(groupId, write).length > 0)
          context.locations.groupRows.set(groupId, { ...row, isUsedHere: false });
        copied.remember(
          groupId,
          wanted.filter((position) => !unwritten.has(position)),
          kept,
        );
      });
    });
  }
}
