import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { createLogger } from '#engine/io/logger.ts';
import { findProgram } from '../../../support/nodes/find-program.ts';
import { skipForWant } from '../../../support/nodes/skip.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

it('writes each line immediately, with its thread and level, and with secrets redacted', (t) => {
  const path = join(tempDirFor(t), 'out');
  const fd = openSync(path, 'w');
  t.after(() => closeSync(fd));
  const logger = createLogger({ thread: 'shard-1', level: 'info', redact: ['config.password'], fd });
  logger.debug({}, 'not written');
  logger.warn({ config: { name: 'x', password: 'secret' } }, 'a sentence');
  const text = readFileSync(path, 'utf8');
  assert.ok(text.endsWith('\n') && !text.includes('secret'));
  const { time, ...line } = JSON.parse(text) as Record<string, unknown>;
  assert.match(String(time), /^\d{4}-\d\d-\d\dT/);
  assert.deepEqual(line, {
    level: 'warn',
    thread: 'shard-1',
    config: { name: 'x', password: '[hidden]' },
    msg: 'a sentence',
  });
});

it('does not throw if the output is unwritable', { skip: !existsSync('/dev/full') }, (t) => {
  const fd = openSync('/dev/full', 'w');
  t.after(() => closeSync(fd));
  const logger = createLogger({ thread: 'shard-1', fd });
  const line = 'x'.repeat(100_000);
  for (let count = 0; count < 30; count++) assert.doesNotThrow(() => logger.info({ count }, line));
});

it('serializes an error under any field name', (t) => {
  const path = join(tempDirFor(t), 'out');
  const fd = openSync(path, 'w');
  t.after(() => closeSync(fd));
  const logger = createLogger({ thread: 'coordinator', fd });
  logger.error({ err: new Error('why') }, 'a sentence');
  logger.error({ error: new Error('why') }, 'a sentence');
  logger.error({ error: 'NOT_CONTROLLER' }, 'a sentence');
  const [first, second, third] = readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { err?: { message: string }; error?: { message: string } | string });
  assert.equal(first!.err?.message, 'why');
  assert.equal((second!.error as { message: string }).message, 'why');
  assert.equal(third!.error, 'NOT_CONTROLLER');
});

it('writes plain text to a terminal, without control sequences', (t) => {
  const script = findProgram('script');
  if (script === null) return void skipForWant(t, 'script');
  const logger = join(import.meta.dirname, '../../../../engine/io/logger.ts');
  const program = join(tempDirFor(t), 'program.mjs');
  writeFileSync(
    program,
    `import { createLogger } from ${JSON.stringify(logger)};
    const logger = createLogger({ thread: 'shard-1' });
    logger.warn({ port: 9092, client: 'a\\u001b[2Jb' }, 'a sentence');
    logger.error({ err: new Error('why') }, 'another');`,
  );
  const { MILLRACE_LOG_FORMAT: _, ...env } = process.env;
  const args = ['-qec', `${process.execPath} ${program}`, '/dev/null'];
  const output = execFileSync(script, args, { encoding: 'utf8', env }).replaceAll('\r\n', '\n');
  const [first, second, ...stack] = output.split('\n');
  assert.match(first!, /^\d{4}-\d\d-\d\d [\d:.]+Z warn {2}shard-1: a sentence port=9092 client="a\\u001b\[2Jb"$/);
  assert.match(second!, /error shard-1: another$/);
  assert.equal(stack[0], '  Error: why');
});
