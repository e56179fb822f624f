import { readFileSync } from 'node:fs';
import { diskLimits } from '../base/io-limits.ts';
import { cleanerLimits } from '../base/partition-limits.ts';
import { availableThreads } from '../io/available-cores.ts';
import { javaOptions } from '../io/java-options.ts';
import { useKrb5Conf } from '../io/kerberos.ts';
import { threadPoolSize } from '../io/open-files.ts';
import { serverLogPath } from '../io/server-log.ts';
import { resolveNodeProperties } from '../io/unsupported-classes.ts';
import { type BrokerConfig, parseBrokerConfig } from '../metadata/config/broker-config.ts';
import { builtInNode } from '../metadata/config/built-in-node.ts';
import { keysOfJavaOptions, systemProperties } from '../metadata/config/java-options.ts';
import { saslListeners } from '../metadata/config/listeners.ts';
import { withClientPort } from '../metadata/config/moved-port.ts';
import { parseProperties } from '../metadata/config/properties.ts';
import { mechanismNames } from '../security/sasl/mechanisms.ts';
import { allowStrimziUrls } from '../security/sasl/oauth-settings.ts';
import { strimziOverrides, strimziOverridesKey } from '../security/sasl/strimzi-options.ts';
import { type CommandLine, readCommandLine, UsageError } from './command-line.ts';
import { plannedShards } from './planned-shards.ts';
import { unsupported } from './supported.ts';

/** The settings of a node, from its command line and its file. */
export interface Settings {
  readonly properties: ReadonlyMap<string, string>;
  readonly config: BrokerConfig;
  /** The file name as it was given; undefined without one. */
  readonly file: string | undefined;
  /** Standard output gets one line of JSON when the node serves; log lines go to standard error. */
  readonly isJson: boolean;
}

/** Reads a command line and the file that it names. Throws an error whose text is for the user. */
export function readSettings(parameters: readonly string[]): Settings {
  const line = readCommandLine(parameters);
  useKrb5Conf(javaOptions());
  const properties = propertiesOf(line);
  return { properties, config: configOf(properties), file: line.file, isJson: line.isJson };
}

/** Throws ConfigError, or UsageError for unsupported settings. */
export function configOf(properties: ReadonlyMap<string, string>): BrokerConfig {
  const config = parseBrokerConfig(properties, process.cwd());
  const lacking = unsupported(config);
  if (lacking.length > 0) throw new UsageError(lacking.join('\n'));
  return config;
}

/** Call this before any thread starts, because threads read the log destination from the environment. */
export function chooseLogOutput({ isJson }: Settings): void {
  if (isJson) process.env.MILLRACE_LOG_OUTPUT = 'stderr';
  process.env.MILLRACE_LOG_FILE = serverLogPath() ?? '';
}

/** Options of Node that load modules before ours, which may use libuv's pool. */
const loadsModules = /(^|\s)(-r|--require|--import|--loader|--experimental-loader)\b/;

/**
 * libuv takes the size of its pool from the environment when the pool is first used. If that may have happened already,
 * the process starts again with the size in its environment, and keeps its process id and arguments.
 */
export function sizeThreadPool(config: BrokerConfig): void {
  if (process.env.UV_THREADPOOL_SIZE !== undefined) return;
  const disks = config.logDirs.length * (plannedShards(config) + 1);
  // Each compaction has one operation in flight.
  const cleanings = Math.min(config.values.number('log.cleaner.threads'), cleanerLimits.maxThreads);
  // A hung directory tier occupies three threads, and an upload reads with one more.
  const ofTier = config.values.boolean('remote.log.storage.system.enable') ? 4 : 0;
  const wanted = threadPoolSize(disks, diskLimits.operationsInFlight) + cleanings + ofTier;
  // libuv aborts the process if it cannot start a thread. The other half is for shards, services and health checks.
  const size = Math.min(wanted, Math.max(4, Math.floor(availableThreads() / 2)));
  process.env.UV_THREADPOOL_SIZE = String(size);
  process.env.MILLRACE_WANTED_THREADS = size < wanted ? String(wanted) : '';
  const { execPath, execArgv, argv, env } = process;
  if (!loadsModules.test([env.NODE_OPTIONS, ...execArgv].join(' ')) || process.execve === undefined) return;
  process.execve(execPath, [execPath, ...execArgv, ...argv.slice(1)], env);
}

function propertiesOf({ file, overrides, port }: CommandLine): Map<string, string> {
  if (file === undefined) return builtInNode(resolveNodeProperties(overrides), port);
  const given = resolveNodeProperties(
    new Map([...parseProperties(new TextDecoder().decode(readFile(file))), ...overrides]),
  );
  const ofJava = keysOfJavaOptions(javaOptions(), {
    readFile: (path) => readFile(path).toString(),
    listeners: saslListeners(given.get('listener.security.protocol.map')),
    mechanisms: mechanismNames,
  });
  const properties = new Map([...ofSupervisor(), ...ofJava, ...given]);
  const ofProcess = strimziOverrides(process.env, systemProperties(javaOptions()));
  if (ofProcess !== null) properties.set(strimziOverridesKey, `${given.get(strimziOverridesKey) ?? ''}&${ofProcess}`);
  allowStrimziUrls(properties);
  return port === undefined ? properties : withClientPort(properties, port);
}

/** Only the supervisor knows how long it lets a node take to stop. Unlike `--override`, its value yields to the file. */
function ofSupervisor(): [string, string][] {
  const timeoutMs = process.env.MILLRACE_SAFE_SHUTDOWN_TIMEOUT_MS;
  return timeoutMs ? [['millrace.safe.shutdown.timeout.ms', timeoutMs]] : [];
}

function readFile(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new UsageError(`cannot read ${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}
