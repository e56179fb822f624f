/** A random cluster history, applied to both a real cluster and the model. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { alterConfigs } from '#client/alter-configs.ts';
import { resourceType } from '#client/describe-configs.ts';
import { deleteGroup, setGroupOffsets } from '#client/groups.ts';
import { withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { pick, pickWeighted, type SeededRandom } from '../../../../support/samples/seeded-random.ts';
import { offsetOf } from '../scene.ts';
import { type Log, Model, type ModelTopic, replayed } from './model.ts';
import { groupNames, jsonIn, Site } from './site.ts';
import { Copier, type NewRecords, type Target, Writer } from './writers.ts';

export const topicNames = ['events', 'ledger', 'table'];

const weights = {
  write: 22,
  addRecords: 26,
  addOffset: 8,
  endTransaction: 20,
  commit: 8,
  deleteGroup: 2,
  deleteRecords: 2,
  configure: 4,
  addPartition: 1,
  deleteTopic: 1,
  createTopic: 4,
  waitForCleaner: 2,
  backUp: 7,
  prune: 1,
};

/** These configs make the cleaner run as soon as the cleanup policy allows. */
const eager = { 'segment.ms': '5', 'min.cleanable.dirty.ratio': '0.0' };
const compact = { 'cleanup.policy': 'compact,delete' };
const changes = [compact, { 'delete.retention.ms': '0' }, { 'max.message.bytes': '99999' }];

const newLog = (): Log => ({ startOffset: 0, records: [], offsets: {} });

export class History {
  readonly model = new Model();
  /** A log of the steps, for failure reports. */
  readonly lines: string[] = [];
  /** The spans in which markers were written. */
  readonly markerSpans: { fromMs: number; toMs: number }[] = [];
  private readonly random: SeededRandom;
  private readonly place: string;
  private site!: Site;
  private readonly writers: Writer[] = [];
  private copiers: Copier[] = [];
  private count = 0;

  constructor(random: SeededRandom, place: string) {
    this.random = random;
    this.place = place;
  }

  async begin(): Promise<void> {
    this.site = await Site.start(true);
    await this.startProducers();
    for (const _ of topicNames) await this.step('createTopic');
  }

  async run(stepCount: number): Promise<void> {
    for (let step = 0; step < stepCount; step++) await this.step(pickWeighted(this.random, weights));
  }

  step(kind: keyof typeof weights): Promise<void> {
    return this.timed(kind, () => this[kind]());
  }

  /** Loses the cluster and everything since its last backup, and restores a new cluster from that backup. */
  async loseCluster(): Promise<void> {
    const { model, random, place } = this;
    if (model.backups.length === 0) await this.step('backUp');
    const good = model.backups.at(-1)!;
    this.writers.push(await Writer.start(this.site.client));
    await this.timed('loseCluster', async () => {
      await this.site[Symbol.asyncDispose]();
      this.site = await Site.start(random.oneIn(2));
      model.state = new Map();
    });
    const isDisplaced = random.oneIn(2);
    if (isDisplaced) {
      await this.step('backUp');
      await this.step('prune');
      const plan = jsonIn(await this.site.millrace.run(`backup restore --from ${place} --dry-run --format json`));
      const hasRecords = [...good.state.values()].some(({ logs }) =>
        logs.some(({ records, startOffset }) => records.some(({ offset, value }) => offset >= startOffset && value)),
      );
      if (hasRecords) assert.match(plan.differences[0].text, /rebuilt/);
    }
    await this.timed('restore', async () => {
      const { topics } = await this.site.restore(`--from ${place} ${isDisplaced ? `--backup ${good.id}` : ''}`);
      assert.deepEqual([...topics.keys()], [...good.state.keys()].sort());
      for (const [name, topic] of topics) model.checkExact(name, topic, good.state.get(name)!);
      model.state = structuredClone(good.state);
      for (const topic of model.state.values()) topic.incarnation = this.count++;
    });
    await this.startProducers();
    const ids = [...this.writers, ...this.copiers].map(({ identity }) => identity.producerId);
    assert.equal(new Set(ids).size, ids.length, 'two producers have one id');
  }

  /** Checks that the cluster has every acknowledged record, even from producers that outlived an earlier cluster. */
  async checkCluster(): Promise<void> {
    for (const copier of this.copiers) if (copier.topics.size > 0) await this.timed('end', () => copier.end(true));
    for (const [name, topic] of this.model.state) this.model.checkExact(name, await this.site.read(name), topic);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.site?.[Symbol.asyncDispose]();
  }

  private async timed(kind: string, work: () => Promise<unknown>): Promise<void> {
    const fromMs = Date.now();
    const detail = await work();
    if (detail === null) return;
    const toMs = Date.now();
    this.model.record(fromMs, toMs);
    this.lines.push(`${fromMs}-${toMs} ${kind} ${detail ?? ''}`);
    if (kind === 'endTransaction') this.markerSpans.push({ fromMs, toMs });
    while (Date.now() <= toMs + 2) await sleep(1);
  }

  private async startProducers(): Promise<void> {
    const { client } = this.site;
    this.writers.push(await Writer.start(client), await Writer.start(client));
    this.copiers = [await Copier.begin(client, 'copier-0', false), await Copier.begin(client, 'copier-1', true)];
  }

  private anyTopic(): readonly [string, ModelTopic] | null {
    return pick(this.random, [...this.model.state]) ?? null;
  }

  /** Null tells `timed` that nothing was done. */
  private async inPartition(work: (to: Target) => Promise<unknown>): Promise<string | null> {
    const [topic, { logs } = { logs: [] }] = this.anyTopic() ?? [];
    if (topic === undefined) return null;
    const partition = this.random.below(logs.length);
    return `${topic}-${partition} ${(await work({ topic, partition, log: logs[partition]! })) ?? ''}`;
  }

  private newRecords(label: string): NewRecords {
    return Array.from({ length: 1 + this.random.below(3) }, () => ({
      key: `k${this.random.below(5)}`,
      value: label !== replayed && this.random.oneIn(6) ? null : `${label} ${this.count++}`,
    }));
  }

  private async anyOffset(to: Target): Promise<number> {
    const endOffset = await offsetOf(this.site.client, to, 'latest');
    return endOffset - this.random.below(Math.min(endOffset, 6) + 1);
  }

  private write(): Promise<string | null> {
    return this.inPartition(async (to) => {
      const isReplay = to.topic === 'events' && !this.model.compacted.has('events') && this.random.oneIn(8);
      const records = this.newRecords(isReplay ? replayed : 'plain');
      await pick(this.random, this.writers).write(this.site.client, to, records, Date.now() - (isReplay ? 60_000 : 0));
      return JSON.stringify(to.log.records.slice(-records.length));
    });
  }

  private addRecords(): Promise<string | null> {
    return this.inPartition(async (to) => {
      const copier = pick(this.random, this.copiers);
      const earlyMs = copier.topics.size === 0 && this.random.oneIn(3) ? copier.earlyMs : null;
      const records = this.newRecords(copier.name);
      await copier.add(to, records, earlyMs ?? Date.now());
      return `${copier.name} ${JSON.stringify(records)} ${earlyMs ?? ''}`;
    });
  }

  private addOffset(): Promise<string | null> {
    return this.inPartition(async (to) => {
      const [copier, offset] = [pick(this.random, this.copiers), await this.anyOffset(to)];
      await copier.addOffset(to, offset);
      return `${copier.name} ${offset}`;
    });
  }

  private async endTransaction(): Promise<string | null> {
    const [copier, isCommit] = [pick(this.random, this.copiers), !this.random.oneIn(4)];
    if (copier.topics.size === 0) return null;
    await copier.end(isCommit);
    return `${copier.name} ${isCommit ? 'commit' : 'abort'}`;
  }

  private commit(): Promise<string | null> {
    return this.inPartition(async (to) => {
      const [group, offset] = [pick(this.random, groupNames.slice(0, 2)), await this.anyOffset(to)];
      await withRetries(() => setGroupOffsets(this.site.client, group, [{ ...to, offset }]));
      to.log.offsets[group] = offset;
      return `${group} ${offset}`;
    });
  }

  private async deleteGroup(): Promise<string | null> {
    const group = pick(this.random, groupNames);
    const logs = [...this.model.state.values()]
      .flatMap((topic) => topic.logs)
      .filter(({ offsets }) => group in offsets);
    if (logs.length === 0 || this.copiers.some(({ name, topics }) => name === group && topics.size > 0)) return null;
    assert.equal(await deleteGroup(this.site.client, group), null);
    for (const { offsets } of logs) delete offsets[group];
    return group;
  }

  private deleteRecords(): Promise<string | null> {
    return this.inPartition(async (to) => {
      const offset = Math.max(to.log.startOffset, await this.anyOffset(to));
      await this.site.client.admin.deleteRecords([{ ...to, offset }]);
      to.log.startOffset = offset;
      return offset;
    });
  }

  private async configure(): Promise<string | null> {
    const [name, topic] = this.anyTopic() ?? [];
    const [key, value] = Object.entries(pick(this.random, changes))[0]!;
    // One topic keeps all its records, so that each of them is compared.
    if (name === undefined || topic === undefined || (name === 'events' && key in compact)) return null;
    const change = key in topic.configs ? { remove: [key] } : { set: new Map([[key, value]]) };
    await alterConfigs(this.site.client, { type: resourceType.topic, name }, change);
    if (key in topic.configs) delete topic.configs[key];
    else topic.configs[key] = value;
    if (key in compact) this.model.compacted.add(name);
    return `${name} ${JSON.stringify(topic.configs)}`;
  }

  private async addPartition(): Promise<string | null> {
    const [name, topic] = this.anyTopic() ?? [];
    if (name === undefined || topic === undefined) return null;
    const request = { topics: [{ name, count: topic.logs.push(newLog()), assignments: null }], timeoutMs: 30_000 };
    const { results } = await this.site.client.call(apiKey.CreatePartitions, request, { controller: true });
    assert.equal(results[0]!.errorCode, 0);
    await this.site.client.admin.topic(name);
    return name;
  }

  private async deleteTopic(): Promise<string | null> {
    const [name] = this.anyTopic() ?? [];
    if (name === undefined) return null;
    for (const copier of this.copiers) if (copier.topics.has(name)) await copier.end(false);
    await this.site.deleteTopic(name);
    this.model.state.delete(name);
    return name;
  }

  private async createTopic(): Promise<string | null> {
    const name = topicNames.find((each) => !this.model.state.has(each));
    if (name === undefined) return null;
    const configs = { ...(name !== 'events' && eager), ...(name === 'table' && compact) };
    const logs = Array.from({ length: 1 + this.random.below(2) }, newLog);
    await this.site.client.admin.createTopic({ name, partitions: logs.length, configs });
    this.model.state.set(name, { incarnation: this.count++, configs, logs });
    if (name === 'table') this.model.compacted.add(name);
    return `${name} ${logs.length}`;
  }

  /** Correctness does not depend on whether the cleaner has run by then. */
  private waitForCleaner(): Promise<void> {
    return sleep(60);
  }

  private async backUp(): Promise<string> {
    const more = `--segment-size ${pick(this.random, ['1kB', '3kB', '1MB'])} ${this.random.oneIn(10) ? '--full' : ''}`;
    const printed = await this.site.millrace.run(`backup create --to ${this.place} ${more} --format json`);
    const { id, time } = jsonIn(printed);
    this.model.backups.push({ id, timeMs: Date.parse(time), state: structuredClone(this.model.state) });
    return `${id} ${more}`;
  }

  private async prune(): Promise<string | null> {
    const { model, random } = this;
    if (model.backups.length < 2) return null;
    const isEmpty = model.state.size === 0;
    const rule =
      isEmpty || random.oneIn(4) ? '--keep-last 1' : `--remove ${pick(random, model.backups.slice(0, -1)).id}`;
    const { removed } = jsonIn(await this.site.millrace.run(`backup prune --from ${this.place} ${rule} --format json`));
    model.backups = model.backups.filter(({ id }) => !removed.includes(id));
    return removed.join();
  }
}
