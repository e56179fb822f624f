import assert from 'node:assert/strict';
import { join } from 'node:path';
import { runTool } from '../support/apache/apache-kafka.ts';

const source = join(import.meta.dirname, 'java/MessageCodecs.java');

/** Sends all lines to a single java/MessageCodecs.java process, which responds in the same order. */
export async function askApache(lines: readonly string[]): Promise<string[]> {
  const input = lines.map((line) => `${line}\n`).join('');
  const { code, stdout, stderr } = await runTool(source, [], { input });
  assert.equal(code, 0, stderr);
  const responses = stdout.split('\n').slice(0, -1);
  assert.equal(responses.length, lines.length);
  return responses;
}
