/** The broker's process, started by `bin/millrace.js`: from this source, or from the bundle in dist/. */

import { exitStatus, exitWithError } from '#engine/coordinator/exit.ts';
import { sizeHeaps } from '#engine/coordinator/heap-size.ts';
import { hostResources, plannedShards } from '#engine/coordinator/planned-shards.ts';
import { chooseLogOutput, readSettings, type Settings, sizeThreadPool } from '#engine/coordinator/settings.ts';
import { bootThreads } from '#engine/coordinator/shard-pool.ts';
import { StopSignals } from '#engine/coordinator/stop-signals.ts';
import { threadModuleUrl } from '#workers/thread-module-url.ts';
import type * as Run from './run.ts';

const shardEntry = threadModuleUrl('../workers/shard.ts', import.meta.url);
const metricsEntry = threadModuleUrl('../workers/metrics.ts', import.meta.url);
const gatewayEntry = threadModuleUrl('../workers/gateway.ts', import.meta.url);
const mirrorEntry = threadModuleUrl('../workers/mirror.ts', import.meta.url);
const remoteEntry = threadModuleUrl('../workers/remote.ts', import.meta.url);

const signals = new StopSignals();
const settings = settingsOf(process.argv.slice(2));
const { config } = settings;
chooseLogOutput(settings);
sizeThreadPool(config);
sizeHeaps(hostResources().memoryBytes, plannedShards(config));
// Booting these threads is the longest part of a start. Meanwhile this thread loads the rest of its code, which is a
// separate bundle.
const threads = bootThreads({ config, shardEntry });
const { run }: typeof Run = await import(threadModuleUrl('./run.ts', import.meta.url).href);
await run({ settings, signals, threads, shardEntry, metricsEntry, gatewayEntry, remoteEntry, mirrorEntry });

function settingsOf(parameters: readonly string[]): Settings {
  try {
    return readSettings(parameters);
  } catch (error) {
    return exitWithError(exitStatus.usage, error);
  }
}
