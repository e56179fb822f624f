/**
 * The child process for long schema tasks. `SchemaProcesses` starts it, and it exits when the gateway disconnects or
 * dies.
 */
import { runWithTimeout } from '#engine/io/time-limit.ts';
import { outcomeOf, type SchemaOutcome } from './registry/schema-outcome.ts';
import type { SchemaTask } from './registry/schema-tasks.ts';

export interface SchemaRequest {
  readonly task: SchemaTask;
  readonly longestMs: number;
}

export type SchemaResponse = SchemaOutcome | { readonly isLate: true } | { readonly fault: string };

process.on('message', (request: SchemaRequest) => process.send!(responseTo(request)));

function responseTo({ task, longestMs }: SchemaRequest): SchemaResponse {
  let response: SchemaResponse = { isLate: true };
  try {
    runWithTimeout(longestMs, () => {
      response = outcomeOf(task);
    });
    return response;
  } catch (error) {
    return { fault: error instanceof Error ? (error.stack ?? error.message) : String(error) };
  }
}
