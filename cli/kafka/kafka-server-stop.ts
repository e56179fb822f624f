/** `bin/kafka-server-stop.sh`: stops nodes of this installation. */
import { parseArgs } from 'node:util';
import type { Command } from '../kit/command.ts';
import type { NodeFilter } from '../kit/server/running-nodes.ts';
import { stopNodes } from '../kit/server/stop-nodes.ts';
import { UsageError } from '../kit/usage-error.ts';

const usage = 'usage: kafka-server-stop.sh [--node-id ID] [--process-role broker|controller]';

export const run: Command = async (parameters) => {
  stopNodes(readArguments(parameters));
  return 0;
};

function readArguments(args: readonly string[]): NodeFilter {
  try {
    const options = { 'node-id': { type: 'string' }, 'process-role': { type: 'string' } } as const;
    const { values } = parseArgs({ args: [...args], options });
    const role = values['process-role'];
    if (role !== undefined && role !== 'broker' && role !== 'controller') throw new Error(`no such role: ${role}`);
    return { nodeId: values['node-id'], role };
  } catch (error) {
    throw new UsageError(usage, (error as Error).message);
  }
}
