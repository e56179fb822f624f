import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { HttpError } from '#features/common/http-error.ts';
import type { SchemaTask } from '#features/gateway/registry/schema-tasks.ts';
import { SchemaProcesses } from '#features/gateway/schema-processes.ts';
import '../../../support/nodes/no-cloud-credentials.ts';

function reading(schemaType: 'JSON' | 'PROTOBUF', schema: string): Extract<SchemaTask, { kind: 'canonical' }> {
  const schemas = [{ schemaType, schema, dependencies: [], key: schema }];
  return { kind: 'canonical', schemas, isNew: true, isNormalized: false };
}

const fields = Array.from({ length: 60_000 }, (_, index) => `bool f${index}=${index + 20_000};`);
const long = reading('PROTOBUF', `syntax = "proto3"; message M { ${fields.join('')} }`);
/** A fast machine reads the long schema in a tenth of a second, so this task normalizes it 100,000 times. */
const endless = { ...long, schemas: Array(100_000).fill(long.schemas[0]), isNormalized: true };

function refusedWith(code: number, message: RegExp): (error: unknown) => boolean {
  return (error) => error instanceof HttpError && error.code === code && message.test(error.message);
}

test('a child process returns results and schema errors', async () => {
  using processes = new SchemaProcesses();
  assert.deepEqual(await processes.run(reading('JSON', '{ "type" : "string" }')), ['{"type":"string"}']);
  await assert.rejects(processes.run(reading('JSON', '{"type":5}')), refusedWith(42201, /^Invalid schema: .*type/));
});

test('a task is rejected on timeout, or when the queue is full', async () => {
  using processes = new SchemaProcesses({ processes: 1, longestMs: 100, maxWaiting: 1 });
  const late = refusedWith(42201, /takes longer than 0.1 seconds/);
  const all = [processes.run(endless), processes.run(endless), processes.run(endless)];
  await assert.rejects(all[2]!, refusedWith(503, /try again/));
  await Promise.all(all.slice(0, 2).map((each) => assert.rejects(each, late)));
});

test('a task that needs too much memory is rejected, and the next task still runs', async () => {
  using processes = new SchemaProcesses({ processes: 1, heapMb: 32 });
  const wide = `{"enum":[${'{},'.repeat(1_000_000)}1]}`;
  await assert.rejects(processes.run(reading('JSON', wide)), refusedWith(42201, /more than 32 MB/));
  // Node aborts while parsing this, before any of our handlers can run.
  await assert.rejects(
    processes.run(reading('JSON', `{"enum":[${'[],'.repeat(5_000_000)}1]}`)),
    refusedWith(42201, /more than 32 MB/),
  );
  assert.deepEqual(await processes.run(reading('JSON', '{}')), ['{}']);
});

test('an idle process exits, and the next task starts a new one', async () => {
  using processes = new SchemaProcesses({ processes: 1, idleMs: 1 });
  for (let round = 0; round < 3; round++) {
    assert.deepEqual(await processes.run(reading('JSON', '{}')), ['{}']);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
});

test('processes can be closed while a task runs', async () => {
  const processes = new SchemaProcesses({ processes: 1 });
  const all = [processes.run(endless), processes.run(endless)].map((each) =>
    assert.rejects(each, refusedWith(503, /closed/)),
  );
  processes[Symbol.dispose]();
  await Promise.all(all);
});

test('a failure to start the process is not blamed on the schema', async () => {
  using processes = new SchemaProcesses({ heapMb: Number.NaN });
  await assert.rejects(processes.run(reading('JSON', '{}')), /^Error: a process for large schemas could not start/);
});

test('a child process that exits before it receives its task is reported as a failed start', async () => {
  using processes = new SchemaProcesses({ heapMb: Number.NaN });
  const slowToSend = {
    ...reading('JSON', '{}'),
    get isNew() {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
      return true;
    },
  };
  await assert.rejects(processes.run(slowToSend), /^Error: a process for large schemas could not start/);
});

test('file descriptor exhaustion is reported as the cause, and a later task still runs', () => {
  const script = join(import.meta.dirname, 'schema-task-without-descriptors.ts');
  const command = ['-c', 'ulimit -n 200 && exec "$0" "$1"', process.execPath, script];
  assert.equal(execFileSync('bash', command, { encoding: 'utf8' }), 'EMFILE {}\n');
});
