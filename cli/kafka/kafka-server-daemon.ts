/** `bin/kafka-server-start.sh -daemon`. */
import type { Command } from '../kit/command.ts';
import { startDaemon } from '../kit/server/start-daemon.ts';

export const run: Command = async (parameters) => {
  await startDaemon(parameters);
  return 0;
};
