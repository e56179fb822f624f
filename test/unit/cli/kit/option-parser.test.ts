import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Option, OptionError, optionsHelp, parseOptions } from '#cli/kit/option-parser.ts';

const options: readonly Option[] = [
  { name: 'bootstrap-server', value: 'host:port', help: 'Servers to connect to.' },
  { name: 'topic', value: 'name', help: 'The topic.' },
  { name: 'topic-id', value: 'id', help: 'The id of the topic.' },
  { name: 'describe', help: 'Describe it.' },
  { name: 'time', aliases: ['at'], value: 'time', help: 'A time.' },
  { name: 'config', value: 'key=value', help: 'A setting; may be given several times.' },
  { name: 'level', value: 'level', isValueOptional: true, help: 'A level.' },
  { name: 'a' },
  { name: 'b' },
];

const parse = (line: string) => parseOptions(options, line.split(' '));

test('options take their values in each of the usual forms', () => {
  for (const line of ['--topic x', '--topic=x', '-topic x', '-topic=x']) assert.equal(parse(line).value('topic'), 'x');
  assert.equal(parse('--boot a:1').value('bootstrap-server'), 'a:1');
  assert.equal(parse('--time -1').integer('time'), -1);
  assert.equal(parse('--at=5').integer('time'), 5);
  assert.deepEqual(parse('--config a=1 --config b=[2,3]').values('config'), ['a=1', 'b=[2,3]']);
  assert.equal(parse('--topic=a=b').value('topic'), 'a=b');
});

test('an optional value does not consume the next option', () => {
  const parsed = parse('--level --describe word');
  assert.ok(parsed.has('level') && parsed.has('describe'));
  assert.equal(parsed.value('level'), undefined);
  assert.equal(parse('--level 3').value('level'), '3');
  assert.deepEqual(parsed.words, ['word']);
});

test('short options can be combined, and -- ends the options', () => {
  const parsed = parse('-ab -- --topic x');
  assert.ok(parsed.has('a') && parsed.has('b') && !parsed.has('topic'));
  assert.deepEqual(parsed.words, ['--topic', 'x']);
});

test('invalid command lines are rejected with the cause', () => {
  const refused: readonly (readonly [string, RegExp])[] = [
    ['--bogus', /^bogus is not a recognized option$/],
    ['--t x', /^t is not a recognized option$/],
    ['--topic', /^Option topic requires an argument$/],
    ['--describe=yes', /describe/],
    ['-ax', /^x is not a recognized option$/],
  ];
  for (const [line, message] of refused) {
    assert.throws(
      () => parse(line),
      (error) => error instanceof OptionError && message.test(error.message),
      line,
    );
  }
  assert.throws(() => parse('--topic a --topic b').value('topic'), /multiple arguments for option topic/);
  assert.throws(() => parse('--time soon').integer('time'), /Cannot parse argument 'soon' of option time/);
});

test('the help text shows each option with its value, in alphabetical order', () => {
  const lines = optionsHelp(options, 60).split('\n');
  assert.match(lines[0]!, /^Option +Description$/);
  assert.match(lines[1]!, /^--bootstrap-server <host:port> +Servers to connect to\.$/);
  assert.ok(lines.every((line) => line.length <= 60));
  assert.ok(!lines.some((line) => /^-a\b/.test(line)));
});
