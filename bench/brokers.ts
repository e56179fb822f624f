/** Starts the brokers of a run, each in its own directory. */

import type { Options } from './options.ts';
import { formatApache, startApache } from './peer/apache.ts';
import { logRoot, type NodeFiles, propertiesOf, writeNodeFiles } from './peer/node-properties.ts';
import { type Counters, readCounters, startOurs } from './peer/ours.ts';
import type { Progress } from './progress.ts';
import type { Figures, Measured } from './report.ts';
import { measuredRounds } from './rounds.ts';
import type { Target } from './target.ts';

export interface Broker {
  readonly target: Target;
  readonly files: NodeFiles;
}

/** Starts Millrace, the peer or both, as the options specify. Only one of them is under load at a time. */
export async function startBrokers(options: Options, extra: Readonly<Record<string, string>> = {}): Promise<Broker[]> {
  const brokers: Broker[] = [];
  try {
    for (const name of ['ours', 'peer'] as const) {
      if (options[name]) brokers.push(await startBroker(name, options, extra));
    }
  } catch (error) {
    await stopBrokers(brokers);
    throw error;
  }
  return brokers;
}

/** Runs a scenario on one node of each broker. */
export async function runOnEachBroker(
  details: object,
  properties: Readonly<Record<string, string>>,
  options: Options,
  progress: Progress,
  measure: (target: Target, number: number) => Promise<Figures>,
): Promise<Measured> {
  const brokers = await startBrokers(options, properties);
  const targets = brokers.map(({ target }) => target);
  return {
    ...(await measuredRounds(targets, options, progress, measure).finally(() => stopBrokers(brokers))),
    details,
  };
}

/** Optional overrides for a broker's environment. */
export interface BrokerSetup {
  readonly logDirectories?: number;
  /** The root of another checkout of Millrace, which is started instead of this one. */
  readonly checkout?: string | undefined;
  readonly env?: (files: NodeFiles) => Readonly<Record<string, string>>;
}

export async function startBroker(
  name: 'ours' | 'peer',
  options: Options,
  extra: Readonly<Record<string, string>> = {},
  { logDirectories, checkout, env }: BrokerSetup = {},
): Promise<Broker> {
  const properties = { ...propertiesOf(name, options), ...extra };
  const files = await writeNodeFiles(logRoot(options.logRoot), properties, logDirectories);
  if (name === 'ours') {
    return { target: await startOurs(files, undefined, env?.(files), undefined, checkout), files };
  }
  formatApache(files);
  return { target: await startApache(files, env?.(files)), files };
}

/** Stops the brokers and returns Millrace's counters, if it logged them. */
export async function stopBrokers(brokers: readonly Broker[]): Promise<Counters | null> {
  let counters: Counters | null = null;
  for (const { target } of brokers) {
    const output = await target.stop();
    if (target.name === 'ours') counters = readCounters(output);
  }
  return counters;
}
