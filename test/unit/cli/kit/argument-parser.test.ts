import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseProgram } from '#cli/kit/argument-parser.ts';
import { parseOptions } from '#cli/kit/option-parser.ts';

const valued = (name: string, short: string) => ({ name, short, value: 'X', help: '' });
const format = { summary: '', arguments: [valued('cluster-id', 't'), valued('config', 'c')] };
const program = { name: 'tool', summary: '', common: [valued('server', 's')], commands: { format, features: format } };

test('the forms of argparse4j all give the same values', () => {
  for (const line of [
    '-s h format -t a=b',
    '-s=h format -t=a=b',
    '-sh format -ta=b',
    '--ser h fo --cl a=b',
    '--ser=h format --cl=a=b',
  ]) {
    const { command, arguments: given } = parseProgram(program, line.split(' '));
    assert.deepEqual([command, given.value('server'), given.value('cluster-id')], ['format', 'h', 'a=b'], line);
  }
});

test('an ambiguous prefix is refused', () => {
  assert.throws(() => parseProgram(program, ['f']), /invalid choice/);
  assert.throws(() => parseProgram(program, ['format', '--c', 'x']), /'--c'/);
});

test('the older tools take --flag=true and a negative optional value, as jopt-simple does', () => {
  const options = [{ name: 'execute' }, { name: 'timeout', value: 'ms', isValueOptional: true }] as const;
  const parsed = parseOptions(options, ['--execute=true', '--timeout', '-1']);
  assert.deepEqual([parsed.has('execute'), parsed.integer('timeout')], [true, -1]);
  assert.throws(() => parseOptions(options, ['--execute=false']), /does not take an argument/);
});
