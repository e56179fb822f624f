/** Measures the time from exec to the first response for cold and warm starts, and memory when idle and after load. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBroker } from './brokers.ts';
import { residentMb } from './harness/cluster/process-stats.ts';
import { produceFrames } from './load/frames.ts';
import { runClient } from './load/run-client.ts';
import { createTopic } from './load/topics.ts';
import type { Options } from './options.ts';
import { formatApache, startApache } from './peer/apache.ts';
import { logRoot, propertiesOf, writeNodeFiles } from './peer/node-properties.ts';
import { startOurs } from './peer/ours.ts';
import type { Progress } from './progress.ts';
import type { Figures, Measured } from './report.ts';
import { measuredRounds, sidesOf } from './rounds.ts';
import type { Target } from './target.ts';

/** Startup work continues for a while after the first response. */
const idleMs = 2000;

/**
 * A cold start uses an empty directory (formatted first if the broker requires it) and, for Millrace, an empty compile
 * cache. A warm start reuses both after a clean shutdown.
 */
export async function runStart(options: Options, progress: Progress): Promise<Measured> {
  const rounds = await measuredRounds(sidesOf(options), { rounds: options.rounds }, progress, async ({ name }) => {
    const files = await writeNodeFiles(logRoot(options.logRoot), propertiesOf(name, options));
    const cache = mkdtempSync(join(tmpdir(), 'millrace-compile-cache-'));
    try {
      if (name === 'peer') formatApache(files);
      const start = () => (name === 'ours' ? startOurs(files, cache) : startApache(files));
      return { 'cold ms': await timed(start), 'warm ms': await timed(start) };
    } finally {
      rmSync(cache, { recursive: true, force: true });
      rmSync(files.directory, { recursive: true, force: true });
    }
  });
  return { ...rounds, details: {} };
}

/** Starts the broker and stops it cleanly, keeping its files. Returns the startup time. */
async function timed(start: () => Promise<Target>): Promise<number> {
  const target = await start();
  // Give the broker time to finish the writes that follow its first response.
  await new Promise((resolve) => setTimeout(resolve, 1000));
  await target.stop(true);
  return target.startMs ?? Number.NaN;
}

/** Memory varies little between rounds, so the short suite runs only a few. */
const memoryRounds = ({ rounds, full, workloads }: Options): number =>
  full || workloads.length > 0 ? rounds : Math.min(rounds, 5);

/** Measures the memory of the whole process: idle after startup, after a load of 64 KB batches, and at its peak. */
export async function runMemory(options: Options, progress: Progress): Promise<Measured> {
  const rounds = await measuredRounds(
    sidesOf(options),
    { rounds: memoryRounds(options) },
    progress,
    async ({ name }) => {
      const { target } = await startBroker(name, options);
      return memoryRound(target, options).finally(() => target.stop());
    },
  );
  return { ...rounds, details: {} };
}

async function memoryRound(target: Target, options: Options): Promise<Figures> {
  await new Promise((resolve) => setTimeout(resolve, idleMs));
  const idle = residentMb(target.pid);
  const topic = await createTopic(target.port, 'bench', options.partitions);
  const connections = options.connections ?? 4;
  const shape = { recordBytes: 100, batchBytes: 65_536 };
  const frames = await produceFrames({ topic, connections, shape, acks: options.acks });
  await runClient(target, frames, {
    connections,
    threads: 1,
    inFlight: 10,
    warmUpMs: 0,
    durationMs: options.seconds * 1000,
    maxBytes: options.maxGb * 1e9,
    acks: options.acks,
    gather: options.gather,
  });
  const after = residentMb(target.pid);
  return { 'idle MB': idle.now, 'after load MB': after.now, 'peak MB': after.peak };
}
