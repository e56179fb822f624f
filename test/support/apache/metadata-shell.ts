import assert from 'node:assert/strict';
import { join } from 'node:path';
import { waitTimeoutMs } from '../nodes/until.ts';
import { runTool } from './apache-kafka.ts';

/** Returns what Apache Kafka's metadata shell prints for a command, or without one for the typed input. */
export async function runApacheShell(file: string, command: readonly string[], input = ''): Promise<string> {
  const program = join(import.meta.dirname, 'java/OrderedMetadataShell.java');
  const { code, stdout, stderr } = await runTool(program, [file, ...command], { input, timeoutMs: waitTimeoutMs });
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}
