import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '#cli/kafka/kafka-dump-log.ts';
import { checksum } from '#native/checksum.ts';
import { runOurs } from '../../../../support/apache/same-command.ts';
import { tempDirFor } from '../../../../support/nodes/temp-dir.ts';
import { builderWith, plainRecords } from '../../../../support/samples/record-samples.ts';

function log(t: { after(run: () => void): void }, batchCount: number): string {
  const path = join(tempDirFor(t), '00000000000000000000.log');
  const batch = builderWith(plainRecords(10)).build(checksum);
  writeFileSync(path, Buffer.concat(Array.from({ length: batchCount }, () => batch)));
  return path;
}

test('records are shown with their metadata, keys and values', async (t) => {
  const { code, stdout, stderr } = await runOurs(run, ['--print-data-log', '--files', log(t, 1)]);
  assert.deepEqual([code, stderr], [0, '']);
  assert.match(stdout, /^baseOffset: 0 lastOffset: 9 count: 10 .* compresscodec: none crc: \d+ isvalid: true$/m);
  assert.match(
    stdout,
    /^\| offset: 3 CreateTime: 1700000000003 keySize: 5 valueSize: 100 .* key: key-3 payload: [a-z]{100}$/m,
  );
});

test('Java decoder classes other than the default are rejected', async (t) => {
  const path = log(t, 1);
  const foreign = await runOurs(run, ['--value-decoder-class', 'com.example.Decoder', '--files', path]);
  assert.equal(foreign.code, 1);
  assert.match(foreign.stderr, /--value-decoder-class com\.example\.Decoder: Java classes cannot be loaded/);
  const own = await runOurs(run, ['--key-decoder-class', 'kafka.serializer.StringDecoder', '--files', path]);
  assert.match(own.stdout, /key: key-9/);
});

test('the command exits quietly when its output pipe closes', async (t) => {
  const program = join(import.meta.dirname, '../../../../../bin/command.js');
  const command = [program, 'kafka-dump-log', '--print-data-log', '--files', log(t, 2000)];
  const child = spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'pipe'] });
  let errors = '';
  child.stderr.on('data', (chunk: Buffer) => {
    errors += chunk.toString();
  });
  child.stdout.once('data', () => child.stdout.destroy());
  const [code] = (await once(child, 'close')) as [number];
  assert.deepEqual([code, errors], [0, '']);
});
