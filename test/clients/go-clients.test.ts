/** Transactions with franz-go and sarama. Compiling these two takes most of the time. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { type Broker, startBroker } from '#features/embed/index.ts';
import { findProgram } from '../support/nodes/find-program.ts';
import { runCommand } from '../support/nodes/run-command.ts';
import { skipForWant } from '../support/nodes/skip.ts';
import { tempDirFor } from '../support/nodes/temp-dir.ts';

const sources = join(import.meta.dirname, '../support/clients/go');
/** Optimizing the standard library and the clients takes longer than the tests run. */
const quickBuild = ['-gcflags=all=-N -l -dwarf=false', '-ldflags=-s -w'];
const buildMs = 600_000;
const numbers = Array.from({ length: 300 }, (_, index) => String(index));

async function run(t: Parameters<typeof tempDirFor>[0], name: string, args: readonly string[]): Promise<void> {
  const program = join(tempDirFor(t, 'millrace-go-'), name);
  const built = await runCommand('go', ['build', ...quickBuild, '-o', program, `./${name}`], {
    cwd: sources,
    timeoutMs: buildMs,
  });
  assert.equal(built.code, 0, built.stderr);
  const { code, stdout, stderr } = await runCommand(program, args);
  assert.equal(code, 0, stderr);
  assert.equal(stdout.trim(), String(numbers.length));
}

async function committed(broker: Broker, topic: string): Promise<string[]> {
  await using client = await connect({ bootstrap: broker.address });
  await using reader = client.reader({ topics: [topic], from: 'earliest', isolation: 'read_committed' });
  const values: string[] = [];
  while (values.length < numbers.length) {
    for (const { value } of await reader.read()) values.push(Buffer.from(value!).toString());
  }
  assert.deepEqual(await reader.read({ maxWaitMs: 500 }), []);
  return values.sort((a, b) => Number(a) - Number(b));
}

test('franz-go copies records in transactions, and aborts some of them', async (t) => {
  if (findProgram('go') === null) return void skipForWant(t, 'Go');
  await using broker = await startBroker({ topics: ['source', 'target'] });
  await broker.produce('source', numbers);
  await run(t, 'franz', [broker.address, 'source', 'target', String(numbers.length)]);
  assert.deepEqual(await committed(broker, 'target'), numbers);
});

test('read_committed consumers see no records of transactions that sarama aborts', async (t) => {
  if (findProgram('go') === null) return void skipForWant(t, 'Go');
  await using broker = await startBroker({ topics: ['target'] });
  await run(t, 'sarama', [broker.address, 'target', String(numbers.length)]);
  assert.deepEqual(await committed(broker, 'target'), numbers);
});
