/** Holds file operations of a real node, and uses the partitions that must go on meanwhile. */
import assert from 'node:assert/strict';
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fetch, type NodeClient, produce } from '../support/clients/calls.ts';
import { batchOf } from '../support/clients/messages.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';
import { until } from '../support/nodes/until.ts';
import { preloadLibrary } from './preload/library.ts';

/** Some of these share each log directory with a held partition. */
export const others = [0, 1, 2, 3];
export const [smallBytes, largeBytes] = [100, 600_000];

/** The gates of one node (test/crash/preload/hold.c). */
export class Gates {
  readonly home: string;
  private readonly path: string;

  /** @param path a part of the paths to hold. By default, they are those of topics whose names begin with `held`. */
  constructor(t: TestContext, path = '/held') {
    this.path = path;
    this.home = tempDirFor(t, 'millrace-held-');
  }

  /** With two log directories a shard never writes by itself, which would block it once (docs/decisions/0021). */
  member(id: number) {
    const { home, path } = this;
    const behind = ['env', `LD_PRELOAD=${preloadLibrary('hold')}`, `HOLD_GATES=${home}`, `HOLD_PATH=${path}`];
    const properties = {
      'log.dirs': `${home}/a,${home}/b`,
      'num.io.threads': '1',
      'log.retention.check.interval.ms': '100',
      'log.initial.task.delay.ms': '0',
      // Neither a new leader nor a smaller ISR may come to the aid of the other partitions.
      'millrace.log.dir.timeout.ms': '3600000',
      'replica.lag.time.max.ms': '3600000',
    };
    return { id, behind, properties };
  }

  /** Runs `during` while at least `count` operations that `cause` has begun are held. */
  async hold(kind: string, cause: () => Promise<unknown>, during: () => Promise<void>, count = 1): Promise<void> {
    const gate = join(this.home, kind);
    writeFileSync(gate, '');
    const caused = cause();
    try {
      await until(() => statSync(gate).size >= count, `${count} operations of the kind ${kind} are held`);
      await during();
    } finally {
      rmSync(gate);
      await caused;
    }
  }
}

/** Returns the base offsets. */
export async function write(client: NodeClient, topic: string, partitions: readonly number[], bytes: number) {
  const records = batchOf([new Uint8Array(bytes)]);
  const { responses } = await produce(
    client.wire,
    partitions.map((partition) => ({ topic, partition, records })),
  );
  const results = responses[0].partitionResponses;
  assert.deepEqual(
    results.map(({ errorCode }) => errorCode),
    partitions.map(() => 0),
  );
  return results.map(({ baseOffset }) => Number(baseOffset));
}

export async function create(client: NodeClient, topic: string, replicas: number[][], configs: Record<string, string>) {
  await client.createTopic(topic, replicas.length, { replicas, configs });
  for (const partition of replicas.keys())
    await until(async () => (await client.produce(topic, partition)).errorCode === 0);
}

/** Writes to the other partitions, and reads each record. Five large requests are a bulk load. */
export async function useOthers(producer: NodeClient, consumer: NodeClient, topic = 'other'): Promise<void> {
  for (const bytes of [smallBytes, ...Array<number>(5).fill(largeBytes), smallBytes]) {
    const offsets = new Map((await write(producer, topic, others, bytes)).entries());
    await until(async () => {
      const { responses } = await fetch(consumer.wire, topic, offsets);
      return responses[0].partitions.every(({ records }) => records!.length > bytes);
    }, 'the consumer has the records');
  }
}
