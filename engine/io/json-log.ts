import { createWriteStream, type WriteStream } from 'node:fs';
import { jsonLogLimits } from '../base/io-limits.ts';
import type { Logger } from '../base/logger.ts';

/**
 * Appends JSON lines to a file. Several threads may share the file, since the kernel does not interleave their lines.
 * If the disk is too slow, lines are dropped, and the next line reports how many.
 */
class JsonLog {
  private readonly stream: WriteStream;
  private omitted = 0;
  private hasFailed = false;

  constructor(path: string, logger: Logger) {
    this.stream = createWriteStream(path, { flags: 'a' });
    this.stream.on('error', (error) => {
      this.hasFailed = true;
      logger.error({ err: error, path }, 'a JSON log cannot be written; further lines will be dropped');
    });
  }

  write(facts: object): void {
    if (this.hasFailed) return;
    if (this.stream.writableLength > jsonLogLimits.backlogBytes) {
      this.omitted += 1;
      return;
    }
    const line = { time: new Date().toISOString(), ...facts, ...(this.omitted === 0 ? {} : { omitted: this.omitted }) };
    this.omitted = 0;
    this.stream.write(`${JSON.stringify(line)}\n`);
  }
}

/** Opens logs by their paths. Each returned function appends a line. */
export function jsonLogs(logger: Logger): (path: string) => (facts: object) => void {
  return (path) => {
    const log = new JsonLog(path, logger);
    return (facts) => log.write(facts);
  };
}
