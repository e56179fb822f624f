import { assert } from './assert.ts';

/** The loggers of a node (KIP-412), under Apache Kafka's names where one corresponds. */
const loggerNames = [
  'root',
  'kafka',
  'kafka.authorizer.logger',
  'kafka.coordinator.transaction',
  'kafka.network',
  'kafka.server.KafkaApis',
  'kafka.server.ReplicaFetcherThread',
  'kafka.server.share',
  'millrace.admin',
  'millrace.gateway',
  'org.apache.kafka',
  'org.apache.kafka.common.security',
  'org.apache.kafka.controller',
  'org.apache.kafka.coordinator.group',
  'org.apache.kafka.coordinator.share',
  'org.apache.kafka.raft',
  'org.apache.kafka.server.log.remote',
  'org.apache.kafka.storage.internals.log',
  'org.apache.kafka.storage.internals.log.LogCleaner',
  'state.change.logger',
] as const;

export type LoggerName = (typeof loggerNames)[number];

/** Log4j's levels, in ascending severity. Millrace writes no lines at TRACE or FATAL. */
export const levelNames = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL', 'OFF'] as const;

export type LevelName = (typeof levelNames)[number];

/** Each logger's parent: the logger whose name is its longest prefix, or else root. */
const parents = loggerNames.map((name) =>
  Math.max(
    0,
    loggerNames.findLastIndex((other) => name.startsWith(`${other}.`)),
  ),
);

const inherits = -1;

export function isLoggerName(name: string): name is LoggerName {
  return (loggerNames as readonly string[]).includes(name);
}

/** The logger levels, in memory shared by all of a node's threads. A logger without a level inherits its parent's. */
export class LogLevels {
  readonly buffer: SharedArrayBuffer;
  private readonly levels: Int8Array;

  constructor(buffer: SharedArrayBuffer) {
    this.buffer = buffer;
    this.levels = new Int8Array(buffer);
  }

  static allocate(root: LevelName): LogLevels {
    const made = new LogLevels(new SharedArrayBuffer(loggerNames.length));
    made.levels.fill(inherits);
    made.set('root', root);
    return made;
  }

  /** Null makes the logger inherit its level, which root cannot. */
  set(name: LoggerName, level: LevelName | null): void {
    assert(name !== 'root' || level !== null, 'the root logger has a level');
    Atomics.store(this.levels, loggerNames.indexOf(name), level === null ? inherits : levelNames.indexOf(level));
  }

  /** Returns a function that tells whether the logger writes lines of this level now. */
  filter(name: LoggerName, level: LevelName): () => boolean {
    const [logger, severity] = [loggerNames.indexOf(name), levelNames.indexOf(level)];
    return () => severity >= this.severityOf(logger);
  }

  /** Every logger with its effective level. */
  list(): [LoggerName, LevelName][] {
    return loggerNames.map((name, logger) => [name, levelNames[this.severityOf(logger)]!]);
  }

  private severityOf(logger: number): number {
    const own = Atomics.load(this.levels, logger);
    return own === inherits ? this.severityOf(parents[logger]!) : own;
  }
}
