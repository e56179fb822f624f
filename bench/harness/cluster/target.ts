/** A cluster that is being measured. */

import type { Writable } from 'node:stream';
import { describeAcls } from '#client/acls.ts';
import { parseAddresses } from '#client/addresses.ts';
import type { Client } from '#client/client.ts';
import { describeConfigs, resourceType } from '#client/describe-configs.ts';
import { KafkaError, throwIfError } from '#client/errors.ts';
import { withRetries } from '#client/with-retries.ts';
import { apiKey } from '#engine/protocol/api-table.ts';
import { errorCode } from '#engine/protocol/errors.ts';
import { findHidden } from '#features/backup/visibility.ts';
import { CommandError } from '#features/common/command-error.ts';
import { connectTo } from '#features/common/connect.ts';
import { readPropertiesFile } from '#features/common/properties-file.ts';
import { countText } from '#features/common/text/count-text.ts';
import { diskWaitOf } from '../results/disk-waits.ts';
import type { DiskWait, MeasuredCluster } from '../results/report.ts';
import { DiskBudget } from './disk-budget.ts';
import type { LocalNodes } from './local-nodes.ts';
import { RunTopics } from './topics.ts';

const defaultReplicas = 3;

export interface TargetOptions {
  readonly name: string;
  readonly bootstrap: string;
  readonly configFile?: string | undefined;
  readonly topicPrefix: string;
  readonly maxDiskBytes?: number | undefined;
  readonly local?: LocalNodes;
  readonly stderr?: Writable;
  readonly waitMs?: number | undefined;
}

export interface BenchTarget {
  readonly facts: MeasuredCluster;
  readonly bootstrap: string;
  /** The client properties, including credentials. They are never written to a report. */
  readonly properties: ReadonlyMap<string, string>;
  readonly client: Client;
  /** Node IDs in ascending order. */
  readonly brokers: readonly number[];
  /** For topics with these configs. Undefined if the user may not describe the brokers. */
  diskWaitWith(topicConfigs: Readonly<Record<string, string>>): DiskWait | undefined;
  readonly topics: RunTopics;
  readonly disk: DiskBudget;
  /** Null unless the benchmark started the nodes. */
  readonly local: LocalNodes | null;
}

/** The caller closes the client. Throws CommandError, KafkaError or NoResponse. */
export async function connectTarget(options: TargetOptions): Promise<BenchTarget> {
  const { name, bootstrap, configFile, stderr, waitMs } = options;
  const properties = configFile === undefined ? new Map<string, string>() : readPropertiesFile(configFile);
  const settings = { clientId: properties.get('client.id') ?? 'millrace-bench', waitMs, ...(stderr && { stderr }) };
  const client = await connectTo({ bootstrap }, configFile, settings);
  try {
    const metadata = await withRetries(async () => {
      const response = await client.call(apiKey.Metadata, { topics: [] });
      if (response.brokers.length >= (options.local?.ids.length ?? 0)) return response;
      throw new KafkaError(errorCode.BROKER_NOT_AVAILABLE, `waiting for the nodes of ${name}`);
    });
    const brokers = metadata.brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
    if (brokers.length === 0) throw new CommandError(`${name} has no active broker`);
    const diskWaitWith = await readDiskWaits(client, brokers[0]);
    return {
      diskWaitWith,
      facts: {
        name,
        clusterId: metadata.clusterId ?? '',
        brokers: brokers.length,
        setup: options.local?.setup,
        diskWait: diskWaitWith({}),
      },
      bootstrap,
      properties,
      client,
      brokers,
      topics: new RunTopics(client, options.topicPrefix),
      disk: await DiskBudget.of(client, brokers, options.maxDiskBytes),
      local: options.local ?? null,
    };
  } catch (error) {
    await client.close();
    throw error;
  }
}

async function readDiskWaits(client: Client, node: number): Promise<BenchTarget['diskWaitWith']> {
  try {
    const [[configs], { errorCode: code, flushes }] = await Promise.all([
      describeConfigs(client, [{ type: resourceType.broker, name: String(node) }]),
      client.call(apiKey.DescribeLogDirs, { topics: [], includeCondition: true }, { node }),
    ]);
    throwIfError(code, 'DescribeLogDirs');
    const broker = Object.fromEntries(configs.map(({ name, value }) => [name, value]));
    // The release that reports its flushes is the first that knows millrace.write.caching.
    return (topic) => diskWaitOf(flushes !== undefined, broker, topic);
  } catch (error) {
    if (error instanceof KafkaError) return () => undefined;
    throw error;
  }
}

/** The replication factor on all targets. Throws CommandError if one of them has too few brokers. */
export function replicasOn(targets: readonly BenchTarget[], asked: number | null): number {
  const { facts } = targets.reduce((min, each) => (each.brokers.length < min.brokers.length ? each : min));
  if (asked === null || asked <= facts.brokers) return asked ?? Math.min(defaultReplicas, facts.brokers);
  throw new CommandError(`${asked} replicas need more than the ${countText(facts.brokers, 'broker')} of ${facts.name}`);
}

/** The topics that the user can see, without internal ones. */
export async function visibleTopicsOn({ client }: BenchTarget): Promise<string[]> {
  const { topics } = await client.call(apiKey.Metadata, { topics: null });
  return topics.flatMap(({ name, isInternal }) => (isInternal || name === null ? [] : [name])).sort();
}

/** Brokers silently omit topics that the user may not describe from metadata responses. */
export async function mayHideTopics({ client }: BenchTarget): Promise<boolean> {
  try {
    return (await describeAcls(client)) !== null && (await findHidden(client, null)).topics.length > 0;
  } catch (error) {
    // Without permission to read the ACLs, hidden topics cannot be ruled out.
    if (error instanceof KafkaError) return true;
    throw error;
  }
}

export function isOnThisHost({ bootstrap }: BenchTarget): boolean {
  return parseAddresses(bootstrap).some(({ host }) => /^(localhost|127\.[\d.]+|::1)$/.test(host));
}
