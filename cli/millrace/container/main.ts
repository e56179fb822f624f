/**
 * The entry point of the image's scripts (docker/scripts). `configure` writes the properties file, `launch` formats the
 * directories if necessary and execs the node, and `run` does both. `health` checks the running node. Further arguments
 * are KEY=VALUE variables. `launch` starts `create` beside the node if there are topics to create, and `cub` is
 * cp-kafka's program of that name.
 */
import { spawn } from 'node:child_process';
import { chmodSync, existsSync, globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Logger } from '#engine/base/logger.ts';
import { homeDirectory } from '#engine/io/java-options.ts';
import { createLogger } from '#engine/io/logger.ts';
import { PropertiesError } from '#engine/metadata/config/properties.ts';
import { CommandError } from '#features/common/command-error.ts';
import { installation } from '#features/common/installation.ts';
import { readBrokerConfig } from '#features/common/properties-file.ts';
import type { Command } from '../../kit/command.ts';
import { UsageError } from '../../kit/usage-error.ts';
import { bitnamiFile, kafkaOptions } from './bitnami-files.ts';
import { type Container, type Environment, imagePath } from './container.ts';
import { containerProperties } from './container-properties.ts';
import { restorePropertiesLink, runEnsure } from './ensure.ts';
import { checkHealth } from './health-check.ts';
import type { InitialResources } from './initial-resources.ts';
import { formatStorage } from './storage.ts';
import { topicsOfVariables } from './topic-list.ts';
import { withIndirectVariables } from './variables.ts';

const usage = 'usage: container configure|launch|run|health [KEY=VALUE]...';
const ownerOnly = 0o600;

const propertiesFile = (environment: Environment) => imagePath(environment, '/opt/kafka/config/server.properties');
/** Exists until the initial resources do, and says why they do not. */
const pendingFile = (environment: Environment) => imagePath(environment, '/opt/kafka/config/.pending');

export const run: Command = async ([step, ...settings]) => {
  if (step === 'cub') {
    await (await import('./kafka-ready.ts')).waitForBrokers(settings);
    return 0;
  }
  const environment = { ...process.env, ...Object.fromEntries(settings.map(variableOf)) };
  if (step === 'health') return health(environment);
  // The logger drops lines if standard output is full or closed, which must not keep the node from starting.
  const logger = createLogger({ thread: 'container' });
  if (step === 'create') return create(environment, logger);
  if (step !== 'configure' && step !== 'launch' && step !== 'run')
    throw new UsageError(usage, `there is no step ${step}`);
  const warn = (message: string): void => logger.warn({}, message);
  const container = { environment: withIndirectVariables({ environment, warn }), warn };
  if (step !== 'launch') configure(container);
  if (step === 'run') runEnsure(container);
  return step === 'configure' ? 0 : launch(container, logger);
};

function variableOf(text: string): [string, string] {
  const at = text.indexOf('=');
  if (at < 1) throw new UsageError(usage, `${text} is not KEY=VALUE`);
  return [text.slice(0, at), text.slice(at + 1)];
}

function configure(container: Container): void {
  const { environment, warn } = container;
  const file = propertiesFile(environment);
  const ofApache = imagePath(environment, '/mnt/shared/config/server.properties');
  const mounted = existsSync(ofApache) ? ofApache : bitnamiFile(environment, 'server.properties');
  if (globSync(imagePath(environment, '/docker-entrypoint-initdb.d/*.sh')).length > 0) {
    warn('the scripts in /docker-entrypoint-initdb.d are not run: use KAFKA_CREATE_TOPICS or MILLRACE_APPLY');
  }
  try {
    const text = containerProperties(
      container,
      mounted === undefined ? '' : new TextDecoder().decode(readFileSync(mounted)),
    );
    mkdirSync(dirname(file), { recursive: true });
    writePrivately(file, text);
    restorePropertiesLink(container, file);
  } catch (error) {
    if (error instanceof CommandError) throw error;
    if (error instanceof PropertiesError) throw new CommandError(`${mounted ?? 'a variable'}: ${error.message}`);
    throw new CommandError(`${file} cannot be created: ${(error as Error).message}`);
  }
}

/** The properties hold the passwords and keys of secret files. A file that another user has mounted keeps its mode. */
function writePrivately(file: string, text: string): void {
  if (statSync(file, { throwIfNoEntry: false })?.uid === process.getuid?.()) chmodSync(file, ownerOnly);
  writeFileSync(file, text, { mode: ownerOnly });
}

/** Replaces this process with the node. Throws CommandError. */
async function launch(container: Container, logger: Logger): Promise<never> {
  const { environment, warn } = container;
  const file = propertiesFile(environment);
  const config = readBrokerConfig(file);
  for (const entry of topicsOfVariables(environment).invalid) {
    warn(`KAFKA_CREATE_TOPICS: ${entry} is skipped, because it is not NAME:PARTITIONS:REPLICAS[:compact]`);
  }
  const { topics, declared } = await initialResources(environment);
  const isPending = config.isBroker && (topics.length > 0 || declared !== undefined);
  await formatStorage(config, file, container, (line) => logger.info({}, line));
  if (process.execve === undefined) throw new CommandError('this system cannot replace a process by another');
  const env = {
    ...environment,
    // AWS's libraries fail for a user who has no home directory.
    HOME: environment.HOME || homeDirectory() || '/',
    KAFKA_OPTS: kafkaOptions(environment),
    MILLRACE_LOG_LEVEL: environment.MILLRACE_LOG_LEVEL || levelOf(environment.KAFKA_LOG4J_ROOT_LOGLEVEL),
    MILLRACE_READY_MESSAGE: environment.MILLRACE_READY_MESSAGE || readyMessage(config.nodeId),
  };
  rmSync(pendingFile(environment), { force: true });
  if (isPending) {
    writeFileSync(pendingFile(environment), 'the node is starting');
    const command = [join(installation, 'bin/command.js'), 'container', 'create', `MILLRACE_NODE_PID=${process.pid}`];
    spawn(process.execPath, command, { env, stdio: ['ignore', 'inherit', 'inherit'] });
  }
  const node = [process.execPath, join(installation, 'bin/millrace.js'), 'start', file];
  process.execve(process.execPath, node, isPending ? { ...env, MILLRACE_READY_MESSAGE: '' } : env);
  throw new CommandError('the node could not replace this process');
}

/** Throws CommandError if the file is invalid. */
async function initialResources(environment: Environment): Promise<InitialResources> {
  const path = environment.MILLRACE_APPLY;
  const declared = path ? (await import('#features/declare/read-files.ts')).readFiles([path]) : undefined;
  if (declared?.kinds.has('schemas')) {
    throw new CommandError(
      `MILLRACE_APPLY: ${path} has schemas: move them to a file for millrace apply --registry URL`,
    );
  }
  return { topics: topicsOfVariables(environment).topics, declared };
}

/** Prints the readiness message in the node's place, once the initial resources exist. */
async function create(environment: Environment, logger: Logger): Promise<number> {
  const { createResources } = await import('./initial-resources.ts');
  const isCreated = await createResources(await initialResources(environment), {
    file: propertiesFile(environment),
    logger,
    waiting: (reason) => {
      logger.warn({ reason }, 'the initial topics cannot be created yet');
      writeFileSync(pendingFile(environment), reason);
    },
    isNodeRunning: () => process.ppid === Number(environment.MILLRACE_NODE_PID),
  });
  if (!isCreated) return 1;
  rmSync(pendingFile(environment));
  process.stdout.write(`${environment.MILLRACE_READY_MESSAGE}\n`);
  return 0;
}

async function health(environment: Environment): Promise<number> {
  const file = propertiesFile(environment);
  const config = readBrokerConfig(file);
  // Each start writes the file. An ordinary start is over by then, so what depends on this container gets a ready one.
  const ageSeconds = (Date.now() - statSync(file).mtimeMs) / 1000;
  const mayWait = ageSeconds >= Number(environment.MILLRACE_QUORUM_WAIT_SECONDS || Number.POSITIVE_INFINITY);
  if ((await checkHealth(config, mayWait)) === 'waiting') {
    process.stdout.write('the node is waiting for its controllers\n');
    return 0;
  }
  const pending = pendingFile(environment);
  if (!existsSync(pending)) return 0;
  throw new CommandError(`the initial topics do not exist yet: ${readFileSync(pending, 'utf8')}`);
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
