/**
 * Measures the end-to-end throughput of `millrace backup create`, and of writing the same bytes directly to the store.
 */

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '#client/client.ts';
import { inParallel } from '#engine/base/in-parallel.ts';
import { listAll } from '#engine/base/object-store.ts';
import { fileBody } from '#engine/buckets/file-body.ts';
import { openAddress } from '#engine/buckets/open-address.ts';
import { startMillrace } from '#test/support/nodes/millrace.ts';
import { startS3Server } from '#test/support/nodes/s3-server.ts';
import { tempDirFor } from '#test/support/nodes/temp-dir.ts';
import type { Options } from '../options.ts';
import type { Progress } from '../progress.ts';
import type { Figures, Measured } from '../report.ts';
import { measuredRounds } from '../rounds.ts';

const topic = 'saved';
const recordBytes = 10_000;
const program = join(import.meta.dirname, '../../bin/millrace.js');

const hasFlag = (flag: string): boolean => process.argv.some((word) => word.split('=')[0] === flag);

/** There are no rounds for S3 if MinIO is missing. */
export async function measureBackup(kind: 'directory' | 's3', options: Options, progress: Progress): Promise<Measured> {
  await using ends = new AsyncDisposableStack();
  const life = { after: (end: () => void | Promise<void>) => ends.defer(end) };
  const server = kind === 's3' ? await startS3Server({ skip: (why) => progress.note(String(why)) }) : undefined;
  if (server === null) return { rounds: [], details: {} };
  ends.defer(() => server?.stop());
  const address = server === undefined ? tempDirFor(life) : `s3://${await server.newBucket()}`;
  const env = { ...process.env, ...server?.environment() };
  const store = await openAddress(address, new Map(), env);
  ends.defer(() => store.close());
  const node = await startMillrace({ properties: options.properties }, life);
  const sizeBytes = (hasFlag('--max-gb') ? options.maxGb : 1) * 1e9;
  await fill(node.bootstrap, sizeBytes, options.partitions);
  const files = globSync(`${topic}-*/*.log`, { cwd: node.directory });
  const backUp = () => runBackup(['--to', address, '--server', node.bootstrap], env);
  const clear = async (): Promise<void> => {
    for (const { key } of await Array.fromAsync(listAll(store, ''))) await store.delete(key);
  };
  const copy = async (): Promise<Figures> => {
    const startMs = performance.now();
    await inParallel(files, 4, async (name) => void (await store.put(name, fileBody(join(node.directory, name)))));
    return { 'MB/s': sizeBytes / 1000 / (performance.now() - startMs) };
  };
  const backUpTwice = async (): Promise<Figures> => {
    const { ms, peakBytes } = await backUp();
    return { 'MB/s': sizeBytes / 1000 / ms, 'peak MB': peakBytes / 1e6, 'unchanged ms': (await backUp()).ms };
  };
  const sides = [
    { name: 'sink', run: copy },
    { name: 'ours', run: backUpTwice },
  ] as const;
  const rounds = await measuredRounds(sides, { rounds: options.rounds }, progress, ({ run }) => run().finally(clear));
  return { ...rounds, details: { shape: { kind, sizeBytes, recordBytes, partitions: options.partitions } } };
}

async function fill(bootstrap: string, sizeBytes: number, partitions: number): Promise<void> {
  await using client = await connect({ bootstrap });
  await client.admin.createTopic({ name: topic, partitions });
  await using producer = client.producer();
  const value = randomBytes(recordBytes);
  for (let sentBytes = 0; sentBytes < sizeBytes; ) {
    const count = Math.min(2000, Math.ceil((sizeBytes - sentBytes) / recordBytes));
    await Promise.all(
      Array.from({ length: count }, (_, at) => producer.send({ topic, partition: at % partitions, value })),
    );
    sentBytes += count * recordBytes;
  }
}

/** Memory usage is only measured on Linux. */
async function runBackup(words: readonly string[], env: NodeJS.ProcessEnv) {
  const startMs = performance.now();
  const child = spawn(process.execPath, [program, 'backup', 'create', ...words], {
    env,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  let peakBytes = 0;
  const look = (): void => {
    const status = process.platform === 'linux' ? readFileSync(`/proc/${child.pid}/status`, 'utf8') : '';
    peakBytes = Math.max(peakBytes, 1024 * Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? 0));
  };
  const timer = setInterval(look, 100);
  const [code] = await once(child, 'exit').finally(() => clearInterval(timer));
  if (code !== 0) throw new Error(`millrace backup create ended with status ${code}`);
  return { ms: performance.now() - startMs, peakBytes };
}
