/** The task that creates a mirror's topics, and keeps their partition counts and configs in sync with the source. */

import { alterConfigs } from '#client/alter-configs.ts';
import { resourceType } from '#client/describe-configs.ts';
import { KafkaError } from '#client/errors.ts';
import { describeMirrors } from '#client/mirrors.ts';
import { schemasTopic } from '#engine/base/feature-topics.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { mirrorEpochLead, mirrorNameKey, sourceEpochKey, sourceTopicIdKey } from '#engine/base/mirror.ts';
import { restoreKey } from '#engine/base/restore.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import type { MirroredTopic } from '#engine/threads/mirror-task.ts';
import { type CopiedConfigs, copiedConfigs } from '../../common/copied-configs.ts';
import { inChunks } from '../../common/in-chunks.ts';
import { advanceProducerIds, firstProducerId } from '../../common/producer-ids.ts';
import { requestsAtOnce } from '../../common/requests-at-once.ts';
import { countText } from '../../common/text/count-text.ts';
import { namesText } from '../../common/text/names-text.ts';
import type { ReplaySync } from '../../dead-letters/replay-sync.ts';
import {
  type ConfigsOrError,
  configValue,
  describeEach,
  type ListedTopic,
  listTopics,
  resourcesPerRequest,
} from './described-topics.ts';
import { removeLocalFence } from './fence.ts';
import { Findings } from './findings.ts';
import { addPartitions, countBrokers, createTopic, mirrorConfigs, sourceTargets, untilKnown } from './local-topics.ts';
import type { CopyState } from './locations.ts';
import { checkPartitions, epochTolerance } from './partition-checks.ts';
import { topicSelection } from './selection.ts';
import { isOriginal, listSource, withOriginals } from './source-topics.ts';
import type { SyncContext } from './sync-context.ts';
import { type ConfigUpdate, configChanges } from './topic-configs.ts';
import { planTopic, type TopicWithConfigs } from './topic-plan.ts';
import { type AbsentTopics, checkHidden, checkPromoted, reportUnselected } from './unfollowed-topics.ts';

/** `onAdded` gets the names of topics that are about to be created or adopted. */
export async function syncTopics(
  context: SyncContext,
  findings: Findings,
  { absent, replays }: { readonly absent: AbsentTopics; readonly replays: ReplaySync },
  onAdded: (topics: ReadonlySet<string>) => void,
): Promise<void> {
  const own = context.ownTopics();
  const { topics, brokerIds } = await listSource(context, null);
  // Listings omit both deleted and unauthorized topics. Requesting them by name distinguishes the two.
  const unlisted = [...own.keys()].filter((name) => !topics.has(name));
  const named = unlisted.length === 0 ? topics : (await listSource(context, unlisted)).topics;
  const followed = [...own.values()].flatMap((topic) => {
    const source = topics.get(topic.name) ?? named.get(topic.name);
    return isOriginal(topic, source, findings) ? [source!] : [];
  });
  const isSelected = topicSelection(context.definition);
  const added = [...topics.values()].filter(({ name }) => !own.has(name) && isSelected(name));
  const deleted = unlisted.filter((name) => named.get(name)?.errorCode === errorCode.UNKNOWN_TOPIC_OR_PARTITION);
  absent.report(deleted, topics.size, performance.now(), findings);
  reportUnselected(context, [...topics.keys()], findings);
  await checkHidden(context, [...topics.keys(), ...own.keys()], findings);
  const { error } = context.options.store;
  if (error !== null) findings.skip(`Progress and failures are not stored, so a restart would lose them: ${error}`);

  findings.count = own.size;
  // Always query the same broker, because a topic's effective configs depend on that broker's defaults.
  const run = new TopicRun(context, findings, brokerIds[0]!, onAdded);
  for (const some of inChunks(added, resourcesPerRequest)) await run.add(some);
  for (const some of inChunks(followed, resourcesPerRequest)) await run.follow(some, own);
  await run.watch([...topics.keys()]);
  run.reportUnsupportedConfigs();
  findings.missingCount = findings.failedTopics.intersection(new Set(added.map(({ name }) => name))).size;
  findings.isEarly = findings.missingCount > 0;
  await untilKnown(context, run.partitionCounts);
  run.storeLocations(added.map(({ name }) => name));
  await checkPartitions(context, [...topics.values()], findings);
  await replays.run(
    topics,
    followed.map(({ name }) => name),
    findings,
  );
  if (context.definition.isReverse) await removeLocalFence(context, context.ownTopics());
}

/** The task of a stopped mirror. It changes nothing in either cluster. */
export async function watchTopics(context: SyncContext, findings: Findings): Promise<void> {
  const { topics, brokerIds } = await listSource(context, null);
  const isSelected = topicSelection(context.definition);
  const selected = [...topics.values()].filter(({ name }) => isSelected(name));
  // Topics that cannot be mirrored no longer matter, so the run's own findings are dropped.
  const run = new TopicRun(context, new Findings(), brokerIds[0]!, () => {});
  for (const some of inChunks(selected, resourcesPerRequest)) await run.plan(some);
  await run.watch([...topics.keys()], findings);
  run.storeLocations([]);
  const moved = context.locations.movedTopics();
  const compared = new Set([...run.promoted, ...run.recreated].map(({ name }) => name));
  const names = selected.map(({ name }) => name).filter((name) => moved.has(name) && !compared.has(name));
  if (names.length > 0) findings.skip(`These topics cannot be compared with the source's: ${namesText(names)}.`);
}

class TopicRun {
  readonly promoted: TopicWithConfigs[] = [];
  readonly recreated: TopicWithConfigs[] = [];
  /** The partition counts of the topics that this run has added or expanded. */
  readonly partitionCounts = new Map<string, number>();
  private readonly context: SyncContext;
  private readonly findings: Findings;
  private readonly sourceBroker: number;
  private readonly onAdded: (topics: ReadonlySet<string>) => void;
  private readonly nextProducerId = firstProducerId(0n, Date.now());
  private hasSkippedProducerIds = false;
  /** By key: the first reason, and the number of topics. */
  private readonly unsupportedConfigs = new Map<string, { reason: string; topicCount: number }>();

  constructor(
    context: SyncContext,
    findings: Findings,
    sourceBroker: number,
    onAdded: (topics: ReadonlySet<string>) => void,
  ) {
    this.context = context;
    this.findings = findings;
    this.sourceBroker = sourceBroker;
    this.onAdded = onAdded;
  }

  /** Sorts out topics that this mirror does not copy at present. */
  async plan(listed: readonly ListedTopic[]) {
    const { context, findings } = this;
    const sources = await this.describeAtSource(listed.filter((topic) => !this.isLeftToSchemaTask(topic)));
    const locals = await this.describeLocally(sources.map(({ name }) => name));
    const opposingMirrors = await this.opposingMirrors(sources);
    const { definition, options, locations } = context;
    const ofDefinition =
      definition.state === 'STOPPED' ? { isReverse: false, stoppedTopics: [...locations.movedTopics()] } : definition;
    const mirror = { name: options.name, ...ofDefinition, opposingMirrors };
    const chosen = {
      create: [] as TopicWithConfigs[],
      adopt: [] as TopicWithConfigs[],
      promoted: this.promoted,
      recreated: this.recreated,
    };
    for (const source of sources) {
      const local = locals.get(source.name) ?? null;
      if (local instanceof KafkaError) {
        findings.about({ topic: source.name }).block(`Topic ${source.name} cannot be described here: ${local.message}`);
        continue;
      }
      const plan = planTopic(mirror, source, local);
      if ('reason' in plan) findings.about({ topic: source.name })[plan.action](plan.reason);
      else chosen[plan.action].push(source);
    }
    return { chosen, locals };
  }

  /** Checks the promoted topics that `plan` has found. `listed` has all names of the source. */
  async watch(listed: readonly string[], findings = this.findings): Promise<void> {
    const { context } = this;
    const waived = new Set(context.definition.waivedTopics);
    context.listed.topics = new Set(listed);
    context.watchedTopics = new Set(this.promoted.map(({ name }) => name)).difference(waived);
    for (const some of inChunks(this.promoted, resourcesPerRequest)) await checkPromoted(context, some, findings);
    // A forgotten client auto-creates a topic that was cleaned up.
    for (const { name: topic } of this.recreated.filter(({ name }) => !waived.has(name))) {
      const sentence = `The source has created topic ${topic} again after its cutover. Save its records, and delete it there.`;
      findings.addActivity('refuse', { topic }, sentence);
    }
  }

  storeLocations(added: readonly string[]): void {
    const { context } = this;
    if (!context.isStoreRead) return;
    const rows = (names: Iterable<string>, state: CopyState) => Array.from(names, (name) => [name, state] as const);
    const missing = this.findings.failedTopics.intersection(new Set(added));
    const promoted = this.promoted.map(({ name }) => name);
    context.locations.setTopics(
      new Map([
        ...rows(missing, 'missing'),
        ...rows(promoted, 'promoted'),
        ...rows(context.ownTopics().keys(), 'copied'),
      ]),
    );
  }

  /** Creates or adopts topics that are not this mirror's yet. */
  async add(listed: readonly ListedTopic[]): Promise<void> {
    const { context, findings } = this;
    const { chosen, locals } = await this.plan(listed);
    if (chosen.create.length > 0) {
      await context.refreshStore(findings);
      const targets = await sourceTargets(context, chosen.create, findings);
      const settings = { brokerCount: await countBrokers(context.local), nextProducerId: this.nextProducerId, targets };
      await this.addEach(chosen.create, (source) => createTopic(context, source, this.copy(source).configs, settings));
    }
    if (chosen.adopt.length > 0) await this.skipProducerIds();
    await this.addEach(chosen.adopt, async (source) => {
      // The first fetch must already know whether the topic is compacted.
      const set = new Map([...this.copy(source).configs, ...mirrorConfigs(context, source)]);
      const local = locals.get(source.name) as TopicWithConfigs;
      // The controller needs the source's epoch only if its fixed step would be too small.
      if (source.maxLeaderEpoch - local.maxLeaderEpoch > mirrorEpochLead + epochTolerance)
        set.set(sourceEpochKey, String(source.maxLeaderEpoch));
      await this.alter(source.name, { set, remove: [] });
      await addPartitions(context, source, local.partitionCount);
      return true;
    });
  }

  /** Adds partitions and changes configs. */
  async follow(listed: readonly ListedTopic[], own: ReadonlyMap<string, MirroredTopic>): Promise<void> {
    const { context, findings } = this;
    const grown = listed.filter(({ name, partitionCount }) => partitionCount > own.get(name)!.partitionCount);
    const changes = new Map<string, ConfigUpdate>();
    for (const source of await this.describeAtSource(listed)) {
      // A restore sets temporary configs.
      if (configValue(source.configs, restoreKey) !== null) continue;
      const change = configChanges(context.definition, own.get(source.name)!.configs, this.copy(source));
      if (change.set.size + change.remove.length > 0) changes.set(source.name, change);
    }
    const changed = [...new Set([...grown.map(({ name }) => name), ...changes.keys()])].map((name) => own.get(name)!);
    const originals = await withOriginals(context, changed, findings);
    await inParallel(grown, requestsAtOnce, async (source) => {
      if (!originals.has(source.name)) return;
      await findings
        .about({ topic: source.name })
        .attempt(`The new partitions of topic ${source.name} are not mirrored`, async () => {
          await addPartitions(context, source, own.get(source.name)!.partitionCount);
          this.partitionCounts.set(source.name, source.partitionCount);
          findings.about({ topic: source.name }).wait(`Topic ${source.name} got new partitions just now.`);
        });
    });
    await inParallel(changes, requestsAtOnce, async ([name, change]) => {
      if (!originals.has(name)) return;
      // The controller recognizes the mirror's own changes by this config, which keeps its value.
      const sourceId = own.get(name)!.configs.get(sourceTopicIdKey);
      if (sourceId === undefined) change.remove.push(sourceTopicIdKey);
      else change.set.set(sourceTopicIdKey, sourceId);
      await findings
        .about({ topic: name })
        .attempt(`The configs of topic ${name} are not copied`, () => this.alter(name, change));
    });
  }

  reportUnsupportedConfigs(): void {
    for (const [key, { reason, topicCount }] of this.unsupportedConfigs) {
      this.findings.skip(`The config ${key} of ${countText(topicCount, 'topic')} is not copied, because ${reason}.`);
    }
  }

  private addEach(topics: readonly TopicWithConfigs[], add: (source: TopicWithConfigs) => Promise<boolean>) {
    if (topics.length > 0) this.onAdded(new Set(topics.map(({ name }) => name)));
    return inParallel(topics, requestsAtOnce, (source) =>
      this.findings.about({ topic: source.name }).attempt(`Topic ${source.name} is not mirrored`, async () => {
        const isAdded = await add(source);
        this.findings.about({ topic: source.name }).wait(`Topic ${source.name} was added just now.`);
        if (!isAdded) return;
        this.partitionCounts.set(source.name, source.partitionCount);
        this.findings.count++;
      }),
    );
  }

  private alter(name: string, changes: ConfigUpdate): Promise<void> {
    return alterConfigs(this.context.local, { type: resourceType.topic, name }, changes);
  }

  private copy({ configs }: TopicWithConfigs): CopiedConfigs {
    const copied = copiedConfigs(this.context.definition, configs);
    for (const { key, reason } of copied.leftOut.filter(({ isUnsupported }) => isUnsupported)) {
      const known = this.unsupportedConfigs.get(key) ?? { reason, topicCount: 0 };
      this.unsupportedConfigs.set(key, { ...known, topicCount: known.topicCount + 1 });
    }
    return copied;
  }

  /** The schema task must write to the schema topic, which would be read-only if it were mirrored. */
  private isLeftToSchemaTask({ name }: ListedTopic): boolean {
    if (name !== schemasTopic || this.context.definition.schemaRegistryUrl === null) return false;
    this.findings.skip(`Topic ${name} is not mirrored, because schemas are copied from the source's registry.`);
    return true;
  }

  private async skipProducerIds(): Promise<void> {
    if (this.hasSkippedProducerIds) return;
    const warning = await advanceProducerIds(this.context.local, this.nextProducerId, { timeoutMs: 10_000 });
    if (warning !== null) this.context.options.logger.warn({ warning }, 'a mirror has left a temporary topic');
    this.hasSkippedProducerIds = true;
  }

  /** Leaves out topics that cannot be described. Without its configs, a topic would get this cluster's retention. */
  private async describeAtSource(topics: readonly ListedTopic[]): Promise<TopicWithConfigs[]> {
    const names = topics.map(({ name }) => name);
    const configs = await this.context.fromSource((source) =>
      describeEach(source, resourceType.topic, names, this.sourceBroker),
    );
    return topics.flatMap((topic) => {
      const described = withConfigs(topic, configs.get(topic.name));
      if (!(described instanceof KafkaError)) return [described];
      this.findings
        .about({ topic: topic.name })
        .block(`Topic ${topic.name} cannot be described at the source: ${described.message}`);
      return [];
    });
  }

  /** Omits topics that do not exist. */
  private async describeLocally(names: readonly string[]): Promise<Map<string, TopicWithConfigs | KafkaError>> {
    const { topics } = await listTopics(this.context.local, names);
    const found = [...topics.values()].filter((topic) => topic.errorCode !== errorCode.UNKNOWN_TOPIC_OR_PARTITION);
    const existing = found.map(({ name }) => name);
    const configs = await describeEach(this.context.local, resourceType.topic, existing);
    return new Map(found.map((topic) => [topic.name, withConfigs(topic, configs.get(topic.name))]));
  }

  private async opposingMirrors(sources: readonly TopicWithConfigs[]): Promise<Set<string> | null> {
    if (sources.every(({ configs }) => configValue(configs, mirrorNameKey) === null)) return new Set();
    const { clusterId } = await listTopics(this.context.local, []);
    try {
      const { mirrors } = await this.context.fromSource((source) => describeMirrors(source, this.sourceBroker));
      return new Set(mirrors.flatMap(({ name, definition }) => (definition.sourceClusterId === clusterId ? name : [])));
    } catch (error) {
      if (error instanceof KafkaError && error.code === errorCode.CLUSTER_AUTHORIZATION_FAILED) return null;
      throw error;
    }
  }
}

function withConfigs(topic: ListedTopic, configs: ConfigsOrError = []): TopicWithConfigs | KafkaError {
  if (topic.errorCode !== errorCode.NONE) return new KafkaError(topic.errorCode, `topic ${topic.name}`);
  return configs instanceof KafkaError ? configs : { ...topic, configs };
}
