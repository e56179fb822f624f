/** Sends a seeded sequence of requests to a v2 consumer, and compares each response with the model. */
import assert from 'node:assert/strict';
import type { Client } from '#client/client.ts';
import type { Producer } from '#client/producer.ts';
import { until } from '../../../support/nodes/until.ts';
import { pick, pickWeighted, SeededRandom } from '../../../support/samples/seeded-random.ts';
import { type LogRange, ModelConsumer, topicOf } from './model.ts';
import { callProxy, type ProxyResponse, type ReadRecord } from './proxy-calls.ts';

const weights = {
  produce: 3,
  subscribe: 3,
  assign: 4,
  unsubscribe: 1,
  seekToOffset: 2,
  seekToTime: 1,
  seekToEnds: 2,
  readOne: 3,
  readAll: 5,
  commitPositions: 2,
  commitOffset: 1,
  replace: 1,
};
/** No log grows this long. */
const beyondEnd = 1_000_000;
/** The record at an offset has this timestamp plus the offset. It is recent, or retention would delete the record. */
const firstTimestampMs = Date.now() - beyondEnd;

const placeOf = (name: string) => ({ topic: topicOf(name), partition: Number(name.split('/')[1]) });
const nameOf = ({ topic, partition }: Omit<ReadRecord, 'offset'>): string => `${topic}/${partition}`;

export class ConsumerSequence {
  /** The requests so far, for the report of a failure. */
  readonly trace: string[] = [];
  recordCount = 0;
  private readonly random: SeededRandom;
  private readonly groupUrl: string;
  private readonly producer: Producer;
  private readonly logs = new Map<string, LogRange>();
  private readonly committed = new Map<string, number>();
  private readonly partitions: readonly string[];
  private model!: ModelConsumer;

  constructor(seed: number, root: string, producer: Producer) {
    this.random = new SeededRandom(seed);
    this.groupUrl = `${root}/consumers/group${seed}`;
    this.producer = producer;
    this.partitions = [`a${seed}/0`, `a${seed}/1`, `b${seed}/0`];
  }

  async run(client: Client, stepCount: number): Promise<void> {
    for (const [name, own] of Map.groupBy(this.partitions, topicOf))
      await client.admin.createTopic({ name, partitions: own.length });
    // The logs start above 0, so that low offsets are out of range too.
    for (const each of this.partitions) this.logs.set(each, { start: 2, end: 0 });
    for (let round = 0; round < 4; round++) await this.produce();
    await client.admin.deleteRecords(this.partitions.map((each) => ({ ...placeOf(each), offset: 2 })));
    await this.create();
    for (let step = 0; step < stepCount; step++) {
      await this[pickWeighted(this.random, weights)]();
      await this.compareState();
    }
    await this.expect(true, 'DELETE', '');
  }

  async produce(): Promise<void> {
    const sends = [...this.logs].map(([name, log]) =>
      this.producer.send({ ...placeOf(name), value: 'v', timestampMs: firstTimestampMs + log.end++ }),
    );
    await Promise.all(sends);
  }

  async subscribe(): Promise<void> {
    const topics = this.some().map(topicOf);
    const isPattern = topics.length > 0 && this.random.oneIn(3);
    // The topics win over a pattern.
    const body = isPattern ? { topic_pattern: topics.join('|') } : { topics, topic_pattern: topics[0] && 'other' };
    await this.expect(this.model.subscribe(topics, isPattern), 'POST', '/subscription', body);
  }

  async assign(): Promise<void> {
    const names = this.some();
    await this.expect(this.model.assign(names), 'POST', '/assignments', { partitions: names.map(placeOf) });
  }

  async unsubscribe(): Promise<void> {
    await this.expect(this.model.unsubscribe(), 'DELETE', '/subscription');
  }

  async seekToOffset(): Promise<void> {
    const name = pick(this.random, this.partitions);
    const offset = this.anyOffset(name);
    const isLegal = this.model.seek([name], () => offset);
    await this.expect(isLegal, 'POST', '/positions', { offsets: [{ ...placeOf(name), offset }] });
  }

  async seekToTime(): Promise<void> {
    const name = pick(this.random, this.partitions);
    const { start, end } = this.logs.get(name)!;
    const offset = this.random.below(end);
    const timestamps = [{ ...placeOf(name), timestamp: new Date(firstTimestampMs + offset).toISOString() }];
    const isLegal = this.model.seek([name], () => Math.max(start, offset));
    await this.expect(isLegal, 'POST', '/positions', { timestamps });
  }

  async seekToEnds(): Promise<void> {
    const names = this.some();
    const isEnd = this.random.oneIn(2);
    const isLegal = this.model.seek(names, () => (isEnd ? 'latest' : 'earliest'));
    await this.expect(isLegal, 'POST', `/positions/${isEnd ? 'end' : 'beginning'}`, { partitions: names.map(placeOf) });
  }

  /** Leaves fetched records in the consumer's buffer. It needs known positions, as others are resolved at any time. */
  async readOne(): Promise<void> {
    const { positions, mustJoin } = this.model;
    const unread = [...positions].map(([name, position]) => {
      const { start, end } = this.logs.get(name)!;
      return typeof position === 'number' && position >= start ? end - position : -1;
    });
    if (mustJoin || unread.some((count) => count < 0) || !unread.some((count) => count > 0)) return;
    const before = new Map(positions);
    await until(async () => {
      const records = await this.read('timeout=1000&max_bytes=1');
      assert.ok(records.length <= 1);
      for (const record of records) this.accept(record, new Map());
      return records.length === 1;
    }, 'a record is read');
    await this.adoptAutoCommits(before);
  }

  /**
   * Reads until each partition has delivered the record at its end. Only a new record shows that the end of a partition
   * has been looked up, so records are produced until then.
   */
  async readAll(): Promise<void> {
    const before = new Map(this.model.positions);
    const committedBefore = new Map(this.committed);
    if (!this.model.poll()) return this.expect(false, 'GET', '/records');
    const { positions } = this.model;
    const ends = new Map([...this.logs].map(([name, { end }]) => [name, end]));
    const isDone = (name: string): boolean => Number(positions.get(name)) > ends.get(name)!;
    await this.produce();
    await until(async () => {
      for (const record of await this.read('timeout=20')) this.accept(record, ends);
      if ([...positions.values()].includes('latest')) await this.produce();
      return [...positions.keys()].every(isDone);
    }, 'all partitions are read');
    await this.adoptAutoCommits(before, committedBefore);
  }

  async commitPositions(): Promise<void> {
    this.model.commit();
    await this.expect(true, 'POST', '/offsets');
  }

  async commitOffset(): Promise<void> {
    const name = pick(this.random, this.partitions);
    const offset = this.anyOffset(name);
    this.committed.set(name, offset);
    await this.expect(true, 'POST', '/offsets', { offsets: [{ ...placeOf(name), offset: offset - 1 }] });
  }

  async replace(): Promise<void> {
    await this.expect(this.model.unsubscribe(), 'DELETE', '');
    await this.create();
  }

  private async create(): Promise<void> {
    const policy = pick(this.random, ['earliest', 'latest'] as const);
    const isAutoCommitted = this.random.oneIn(2);
    this.model = new ModelConsumer({ logs: this.logs, committed: this.committed }, policy, isAutoCommitted);
    const body = { name: 'c', 'auto.offset.reset': policy, 'auto.commit.enable': isAutoCommitted };
    this.trace.push(`create ${JSON.stringify(body)}`);
    assert.equal((await callProxy('POST', this.groupUrl, body)).status, 200);
  }

  /** A list that may be empty, or repeat a partition. */
  private some(): string[] {
    const length = this.random.oneIn(8) ? 0 : 1 + this.random.below(3);
    return Array.from({ length }, () => pick(this.random, this.partitions));
  }

  private anyOffset(name: string): number {
    return this.random.oneIn(6) ? beyondEnd : this.random.below(this.logs.get(name)!.end + 1);
  }

  /** `ends` has the end offsets before the read, which a lookup of the end cannot be below. */
  private accept(record: ReadRecord, ends: ReadonlyMap<string, number>): void {
    const name = nameOf(record);
    const position = this.model.positions.get(name);
    if (position === 'latest') assert.ok(record.offset >= ends.get(name)!, `${name} repeats ${record.offset}`);
    else assert.equal(record.offset, position, `the next offset of ${name}`);
    this.model.positions.set(name, record.offset + 1);
    this.recordCount++;
  }

  /** A timer decides whether a read commits, so any position that the consumer had during the read may be committed. */
  private async adoptAutoCommits(
    before: ModelConsumer['positions'],
    committedBefore: ReadonlyMap<string, number> = this.committed,
  ): Promise<void> {
    if (!this.model.isAutoCommitted) return;
    for (const [name, offset] of await this.readCommitted()) {
      const isRead = offset <= Number(this.model.positions.get(name));
      const wasPosition = offset === before.get(name) || offset === committedBefore.get(name);
      if (isRead || wasPosition) this.committed.set(name, offset);
    }
  }

  private async compareState(): Promise<void> {
    const { partitions } = await this.call('GET', '/assignments');
    assert.deepEqual(partitions!.map(nameOf).sort(), [...this.model.positions.keys()].sort(), 'the assignment');
    const { subscription } = this.model;
    if (subscription !== null) assert.deepEqual((await this.call('GET', '/subscription')).topics!.sort(), subscription);
    assert.deepEqual(await this.readCommitted(), this.committed);
  }

  private async readCommitted(): Promise<Map<string, number>> {
    const { offsets } = await this.call('GET', '/offsets', { partitions: this.partitions.map(placeOf) });
    return new Map(offsets!.map((each) => [nameOf(each), each.offset]));
  }

  private async read(query: string): Promise<ReadRecord[]> {
    const { records, message } = await this.call('GET', `/records?${query}`);
    assert.ok(records !== undefined, message);
    this.trace.push(`read ${query}: ${records.map((each) => `${nameOf(each)}@${each.offset}`).join(' ')}`);
    return records;
  }

  private async expect(isLegal: boolean, method: string, path: string, body?: object): Promise<void> {
    this.trace.push(`${method} ${path} ${JSON.stringify(body) ?? ''}`);
    const { error_code: code, message } = await this.call(method, path, body);
    assert.equal(code, isLegal ? undefined : 40903, message);
  }

  private call(method: string, path: string, body?: object): Promise<ProxyResponse> {
    return callProxy(method, `${this.groupUrl}/instances/c${path}`, body);
  }
}
