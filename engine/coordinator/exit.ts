import { serverLogPath, serverLogWriter } from '../io/server-log.ts';

/** Exit statuses: each has one cause, except 1. Apache Kafka also exits with 1 when its log directories have failed. */
export const exitStatus = { ok: 0, refused: 1, directoriesFailed: 1, usage: 2, fatal: 3 } as const;

/** Ends the process with a line that gives the reason. */
export function exitWithError(status: number, error: unknown): never {
  const line = `millrace: ${error instanceof Error ? error.message : String(error)}\n`;
  const path = serverLogPath();
  if (path !== null)
    serverLogWriter(path, (why) => process.stderr.write(`server.log cannot be written: ${why}\n`))(line);
  process.stderr.write(line);
  process.exit(status);
}
