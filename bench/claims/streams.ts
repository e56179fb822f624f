/** Four producers, and four consumers that follow them, on a hundred partitions of records of 1 KB. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compile } from '../compile.ts';
import { produceFrames, tailSpec, writeNumbered } from '../load/frames.ts';
import { runClient } from '../load/run-client.ts';
import { runProgram } from '../load/run-program.ts';
import type { Topic } from '../load/topic.ts';
import { createTopic, deleteTopic } from '../load/topics.ts';
import type { Options } from '../options.ts';
import type { Figures } from '../report.ts';
import type { Target } from '../target.ts';

const partitions = 100;
const connections = 4;
const shape = { recordBytes: 1000, batchBytes: 65_536 };
const partitionBytes = 256 * 1024;

interface Consumed {
  readonly records: number;
  readonly bytes: number;
  readonly seconds: number;
}

export async function streamsRound(target: Target, name: string, options: Options): Promise<Figures> {
  const topic = await createTopic(target.port, name, partitions, { 'retention.bytes': '-1' });
  try {
    const produce = await produceFrames({ topic, connections, shape, acks: -1 });
    const [produced, consumed] = await Promise.all([
      runClient(target, produce, {
        connections,
        threads: 1,
        inFlight: 5,
        warmUpMs: options.warmUpSeconds * 1000,
        durationMs: options.seconds * 1000,
        maxBytes: options.maxGb * 1e9,
        acks: -1,
        gather: 1,
      }),
      follow(target, topic, options),
    ]);
    return {
      'produced MB/s': produced.bytesSent / produced.seconds / 1e6,
      'consumed MB/s': consumed.bytes / consumed.seconds / 1e6,
      'p99 us': produced.latencyUs.p99,
      'broker CPU s/GB': produced.brokerCpuSeconds / (produced.allBytesSent / 1e9),
    };
  } finally {
    await deleteTopic(target.port, topic);
  }
}

async function follow({ port }: Target, topic: Topic, { warmUpSeconds, seconds }: Options): Promise<Consumed> {
  const directory = mkdtempSync(join(tmpdir(), 'millrace-tail-'));
  try {
    const spec = await tailSpec(topic, connections, partitionBytes);
    const file = join(directory, 'spec');
    writeNumbered(
      file,
      spec.frames.map(({ connection, bytes }) => ({ number: connection, bytes })),
    );
    const numbers = [connections, warmUpSeconds * 1000, seconds * 1000, spec.offsetAt, spec.partitionsAt];
    const args = [file, '127.0.0.1', String(port), ...numbers.map(String)];
    return (await runProgram(compile('load/tail.c'), args)) as Consumed;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
