/** Compares the output of `kafka-dump-log.sh` and of Apache Kafka's tool for the same files. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '#cli/kafka/kafka-dump-log.ts';
import { type ApacheTools, type ToolResult, tool } from './apache-tools.ts';
import { runOurs } from './same-command.ts';

/** Runs both tools. Their error wording differs, and Apache Kafka's tool lists files in hash table order. */
export async function compareDumps(tools: ApacheTools, parameters: readonly string[]): Promise<ToolResult> {
  const expected = await tools.run(tool.dumpLogSegments, parameters);
  const actual = await runOurs(run, parameters);
  const line = parameters.join(' ');
  const reasons = /(?<=^.*, skipping\.).*/gm;
  const texts = [actual.stdout, expected.stdout].map((text) => text.replace(reasons, ''));
  assert.equal(actual.code, expected.code, `${line}\n${actual.stderr}\n${expected.stderr}`);
  if (expected.code === 0) {
    assert.equal(texts[0], texts[1], line);
    assert.deepEqual(actual.stderr.split('\n').sort(), expected.stderr.split('\n').sort(), line);
  } else {
    // One tool may print more of a corrupt file than the other.
    const [shorter = '', longer = ''] = texts.sort((a, b) => a.length - b.length);
    assert.ok(longer.startsWith(shorter), `${line}\n${longer}\n${shorter}`);
    assert.notEqual(actual.stderr, '', line);
  }
  return actual;
}

/** Returns a `--files` value with the files under `directory` that end in `end` and whose paths contain `part`. */
export function filesBelow(directory: string, end: string, part = ''): string {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
  return names
    .filter((name) => name.endsWith(end) && name.includes(part))
    .map((name) => join(directory, name))
    .join(',');
}
