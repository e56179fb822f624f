import assert from 'node:assert/strict';
import { Readable, Writable } from 'node:stream';
import { test } from 'node:test';
import { lineReader } from '#cli/millrace/commands/produce.ts';
import { Context } from '#cli/millrace/context.ts';
import { makeProgram } from '#cli/millrace/main.ts';
import '../../../../support/nodes/no-cloud-credentials.ts';

/** The value that `millrace produce` parses from an input line, given these arguments. */
function valueIn(line: string, ...words: string[]): string {
  const streams = { stdin: Readable.from([]), stdout: new Writable(), stderr: new Writable() };
  const program = makeProgram(new Context(streams));
  const produce = program.commands.find((command) => command.name() === 'produce')!;
  let value = '';
  produce.action((_topic: string, options: Parameters<typeof lineReader>[0]) => {
    value = String(lineReader(options)(line, 1)?.value);
  });
  program.parse(['produce', 'orders', ...words], { from: 'user' });
  return value;
}

test('input lines are plain values, even with --format json, unless --json parses them as records', () => {
  for (const line of ['hello', '{"id":1}', '{"value":"a"}']) {
    assert.equal(valueIn(line), line);
    assert.equal(valueIn(line, '--format', 'json', '--key', 'k'), line);
  }
  assert.equal(valueIn('{"value":"a"}', '--json'), 'a');
  assert.throws(() => valueIn('hello', '--json'), /line 1: .*With --json a line is a record/);
});
