/** A tiered topic on real nodes, with Apache Kafka's layout in a directory. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { alterConfigs } from '#client/alter-configs.ts';
import type { Client } from '#client/client.ts';
import { resourceType } from '#client/describe-configs.ts';
import { readCatalog } from '#client/remote-metadata.ts';
import type { ListedSegment } from '#engine/remote/partition-catalog.ts';
import { segmentState } from '#engine/remote/segment-metadata.ts';
import { until } from './until.ts';

export function tieringProperties(directory: string): Record<string, string> {
  return {
    'remote.log.storage.system.enable': 'true',
    'remote.log.storage.manager.class.name': 'org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
    'rsm.config.dir': directory,
    'rlmm.config.remote.log.metadata.topic.num.partitions': '3',
    'remote.log.manager.task.interval.ms': '200',
    'log.retention.check.interval.ms': '500',
    'log.initial.task.delay.ms': '100',
  };
}

/** Topic configs that delete local segments as soon as possible. */
export const tieredAtOnce = { 'remote.storage.enable': 'true', 'local.retention.ms': '1' };

/** A tiered topic with one partition. Each record's value is its index. */
export class TieredTopic {
  readonly name: string;
  writtenCount = 0;
  private readonly client: Client;
  private readonly directory: string;

  constructor(client: Client, name: string, directory: string) {
    this.client = client;
    this.name = name;
    this.directory = join(directory, 'kafka-tiered-storage');
  }

  async write(count: number): Promise<void> {
    await using producer = this.client.producer();
    const send = () => producer.send({ topic: this.name, partition: 0, value: String(this.writtenCount++) });
    await Promise.all(Array.from({ length: count }, send));
  }

  /** Fails unless the partition has exactly what was written, from `first` on. */
  async assertReadable(first = 0): Promise<void> {
    await using reader = this.client.reader({ partitions: [{ topic: this.name, partition: 0, from: 'earliest' }] });
    const values: number[] = [];
    await until(async () => {
      for (const { value } of await reader.read()) values.push(Number(new TextDecoder().decode(value!)));
      return values.at(-1) === this.writtenCount - 1;
    }, `${this.name} is read to its end`);
    assert.deepEqual(
      values,
      Array.from({ length: this.writtenCount - first }, (_, at) => first + at),
    );
  }

  async offset(at: 'earliest' | 'earliest-local' | 'latest-tiered'): Promise<number> {
    return (await this.client.admin.offsets([{ topic: this.name, partition: 0, at }]))[0].offset;
  }

  untilOnlyRemote(): Promise<void> {
    return until(async () => (await this.offset('earliest-local')) === this.writtenCount, `${this.name} left the disk`);
  }

  set(configs: Readonly<Record<string, string>>): Promise<void> {
    const resource = { type: resourceType.topic, name: this.name };
    return alterConfigs(this.client, resource, { set: new Map(Object.entries(configs)) });
  }

  async segments(): Promise<ListedSegment[]> {
    const partitions = [...(await readCatalog(this.client)).partitions()];
    return partitions.filter(({ partition }) => partition.topic === this.name).flatMap(({ segments }) => segments);
  }

  /** Waits until all segments in the catalog are finished, and the directory contains exactly their files. */
  tidy(isSo: (segments: readonly ListedSegment[]) => boolean = () => true): Promise<void> {
    return until(async () => {
      const segments = await this.segments();
      const listed = segments.map(({ segmentId }) => segmentId).sort();
      const isSettled = segments.every(({ state }) => state === segmentState.copyFinished);
      return isSettled && isSo(segments) && listed.join() === this.storedIds().join();
    }, `the store has the segments of ${this.name}, and nothing else`);
  }

  private storedIds(): string[] {
    try {
      const paths = readdirSync(this.directory, { recursive: true, encoding: 'utf8' });
      const own = paths.filter((path) => path.startsWith(`${this.name}-0-`));
      return [...new Set(own.flatMap((path) => /\/\d{20}-([\w-]{22})\./.exec(path)?.[1] ?? []))].sort();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      // A partition's directory was deleted during the listing.
      return existsSync(this.directory) ? this.storedIds() : [];
    }
  }
}
