import { isatty } from 'node:tty';
import { pino } from 'pino';
import { type LoggerName, LogLevels } from '../base/log-levels.ts';
import type { Logger } from '../base/logger.ts';
import { EventLog } from '../security/event-log.ts';
import { serverLogWriter } from './server-log.ts';
import { textLine } from './text-line.ts';

export const logLevels = ['debug', 'info', 'warn', 'error', 'silent'] as const;
export type LogLevel = (typeof logLevels)[number];
export const logFormats = ['text', 'json'] as const;
export type LogFormat = (typeof logFormats)[number];

export interface LoggerOptions {
  /** Name of the thread, in every line: `coordinator`, `shard-0`, … */
  readonly thread: string;
  /** A fixed level, or the buffer of the node's `LogLevels`. */
  readonly level?: LogLevel | SharedArrayBuffer;
  /** Paths of fields that are never logged, in pino's form (`config.password`, `*.secret`). */
  readonly redact?: readonly string[];
  /** The file descriptor to write to. For the default, see `chooseLogOutput`. */
  readonly fd?: number;
}

/** Lines that cannot be written yet are buffered up to this size. */
const keptBytes = 1 << 20;

/** The format set in MILLRACE_LOG_FORMAT, if any. */
export function namedLogFormat(): LogFormat | undefined {
  const name = process.env.MILLRACE_LOG_FORMAT?.toLowerCase();
  return logFormats.find((each) => each === name);
}

/** By default, a terminal gets text, and a file or pipe gets JSON. */
function isText(fd: number): boolean {
  return (namedLogFormat() ?? (isatty(fd) ? 'text' : 'json')) === 'text';
}

/**
 * A logger that writes lines synchronously, so that a line about a fatal error is written before the process dies. If
 * lines cannot be written, because the disk is full or the terminal closed, the process continues without them.
 */
export function createLogger(options: LoggerOptions): Logger {
  const fd = options.fd ?? (process.env.MILLRACE_LOG_OUTPUT === 'stderr' ? 2 : 1);
  const destination = pino.destination({ fd, sync: true, maxLength: keptBytes });
  destination.on('error', () => {});
  const path = process.env.MILLRACE_LOG_FILE;
  const toFile = path
    ? serverLogWriter(path, (reason) => lines.warn({ reason }, 'server.log cannot be written'))
    : null;
  const asText = isText(fd);
  const write = (json: string): void => {
    const line = asText ? textLine(json) : json;
    destination.write(line);
    toFile?.(line);
  };
  const lines: Logger = pino<never>(
    {
      level: 'debug',
      base: { thread: options.thread },
      timestamp: pino.stdTimeFunctions.isoTime,
      // Without this serializer, an Error would be logged as an empty object. Other values pass through unchanged.
      serializers: { error: pino.stdSerializers.err },
      formatters: { level: (label) => ({ level: label }) },
      redact: { paths: [...(options.redact ?? [])], censor: '[hidden]' },
    },
    { write },
  );
  const { level = 'info' } = options;
  return filtered(lines, typeof level === 'string' ? levelsFrom(level) : new LogLevels(level), 'root');
}

/** The levels with which a node starts. */
export function levelsFrom(root: LogLevel): LogLevels {
  return LogLevels.allocate(root === 'silent' ? 'OFF' : (root.toUpperCase() as Uppercase<typeof root>));
}

function filtered(lines: Logger, levels: LogLevels, name: LoggerName): Logger {
  const writer = (level: Exclude<LogLevel, 'silent'>): Logger['info'] => {
    const isEnabled = levels.filter(name, level.toUpperCase() as Uppercase<typeof level>);
    return (fields, message) => {
      if (isEnabled()) lines[level](fields, message);
    };
  };
  return {
    debug: writer('debug'),
    info: writer('info'),
    warn: writer('warn'),
    error: writer('error'),
    named: (other) => filtered(lines, levels, other),
  };
}

export function eventLogOf(logger: Logger): EventLog {
  return new EventLog(logger, (run) => void setTimeout(run, 60_000).unref());
}
