/**
 * The entry point of the image's scripts (docker/scripts). `configure` writes the properties file, `launch` formats the
 * directories if necessary and execs the node, and `run` does both. `health` checks the running node. Further arguments
 * are KEY=VALUE variables.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { decodeProperties, PropertiesError } from '#engine/metadata/config/properties.ts';
import { metaPropertiesFileName } from '#engine/quorum/meta-properties.ts';
import { CommandError } from '#features/common/command-error.ts';
import { installation } from '#features/common/installation.ts';
import { linePrinter } from '#features/common/print-line.ts';
import { readBrokerConfig } from '#features/common/properties-file.ts';
import { format } from '#features/common/storage/format.ts';
import { planFormat } from '#features/common/storage/format-plan.ts';
import type { Streams } from '#features/common/streams.ts';
import type { Command } from '../../kit/command.ts';
import { parseStorageArguments } from '../../kit/storage-arguments.ts';
import { UsageError } from '../../kit/usage-error.ts';
import { clusterIdOf, containerProperties, defaultClusterId, type Environment } from './container-properties.ts';
import { checkHealth } from './health-check.ts';

const usage = 'usage: container configure|launch|run|health [KEY=VALUE]...';

export const run: Command = async ([step, ...settings], streams) => {
  const environment = { ...process.env, ...Object.fromEntries(settings.map(variableOf)) };
  // Tests put the image's folders elsewhere.
  const root = environment.MILLRACE_CONTAINER_ROOT ?? '';
  const file = join(root, '/opt/kafka/config/server.properties');
  switch (step) {
    case 'configure':
      configure(file, join(root, '/mnt/shared/config/server.properties'), environment);
      return 0;
    case 'launch':
      return launch(file, environment, streams);
    case 'run':
      configure(file, join(root, '/mnt/shared/config/server.properties'), environment);
      return launch(file, environment, streams);
    case 'health':
      await checkHealth(readBrokerConfig(file));
      return 0;
    default:
      throw new UsageError(usage, `there is no step ${step}`);
  }
};

function variableOf(text: string): [string, string] {
  const at = text.indexOf('=');
  if (at < 1) throw new UsageError(usage, `${text} is not KEY=VALUE`);
  return [text.slice(0, at), text.slice(at + 1)];
}

function configure(file: string, mounted: string, environment: Environment): void {
  try {
    const text = existsSync(mounted) ? decodeProperties(readFileSync(mounted)) : '';
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, containerProperties(environment, text));
  } catch (error) {
    if (error instanceof PropertiesError) throw new CommandError(`${mounted}: ${error.message}`);
    throw new CommandError(`${file} cannot be created: ${(error as Error).message}`);
  }
}

/** Replaces this process with the node. Throws CommandError. */
async function launch(file: string, environment: Environment, streams: Streams): Promise<never> {
  const config = readBrokerConfig(file);
  const clusterId = clusterIdOf(environment);
  const isFormatted = existsSync(join(config.metadataLogDir, metaPropertiesFileName));
  // A formatted node keeps its cluster ID if none is given.
  if (clusterId !== undefined || !isFormatted) {
    const parameters = formatParameters(config, clusterId ?? defaultClusterId, environment);
    const args = parseStorageArguments([...parameters, '-c', file]);
    await format(config, planFormat(config, args), true, linePrinter(streams.stdout));
  }
  if (process.execve === undefined) throw new CommandError('this system cannot replace a process by another');
  const node = [process.execPath, join(installation, 'bin/millrace.js'), 'start', file];
  process.execve(process.execPath, node, {
    ...environment,
    MILLRACE_LOG_LEVEL: environment.MILLRACE_LOG_LEVEL || levelOf(environment.KAFKA_LOG4J_ROOT_LOGLEVEL),
    MILLRACE_READY_MESSAGE: environment.MILLRACE_READY_MESSAGE || readyMessage(config.nodeId),
  });
  throw new CommandError('the node could not replace this process');
}

/** As in apache/kafka, STORAGE_FORMAT_ARGS adds arguments such as --initial-controllers. */
function formatParameters(config: BrokerConfig, clusterId: string, environment: Environment): string[] {
  const parameters = ['format', '--ignore-formatted', '-t', clusterId];
  const further = (environment.STORAGE_FORMAT_ARGS ?? '').split(/\s+/).filter((word) => word !== '');
  const { isController, voters, bootstrapServers } = config;
  const isAlone = isController && voters.length === 0 && bootstrapServers.length === 1;
  return [...parameters, ...(further.length === 0 && isAlone ? ['--standalone'] : further)];
}

/** Programs that start containers wait for one of these three phrases of Apache Kafka's log. */
function readyMessage(nodeId: number): string {
  return `[KafkaServer id=${nodeId}] started: Kafka Server started, Transitioning from RECOVERY to RUNNING`;
}

/** Maps a log4j level to Millrace's log level. */
function levelOf(level = ''): string {
  const names: Readonly<Record<string, string>> = { ALL: 'debug', FATAL: 'error', OFF: 'silent' };
  return names[level.toUpperCase()] ?? level;
}
