import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigs, program, readTask } from '#cli/kafka/configs/options.ts';
import { parseOptions } from '#cli/kit/option-parser.ts';

const task = (line: string) => readTask(parseOptions(program.options, `--bootstrap-server a:1 ${line}`.split(' ')));

test('config values in brackets may contain commas and equals signs', () => {
  const read = (text: string) => Object.fromEntries(parseConfigs(text));
  assert.deepEqual(read('a=1,b=[x,y=z], c = 3 ,'), { a: '1', b: 'x,y=z', c: '3' });
  assert.deepEqual(read('a='), { a: '' });
  for (const text of ['', 'a', 'a=b=c', 'a=1,b']) assert.throws(() => parseConfigs(text), /key=val/, text);
});

test('entities are selected with --entity-type and --entity-name, or with flags such as --topic', async () => {
  const pair = [
    { type: 'users', name: '' },
    { type: 'clients', name: 'c' },
  ];
  const long = '--describe --entity-type users --entity-default --entity-type clients --entity-name c';
  assert.deepEqual((await task(long)).entities, pair);
  assert.deepEqual((await task('--describe --entity-type groups')).entities, [{ type: 'groups', name: undefined }]);
  assert.deepEqual((await task('--describe --topic t')).entities, [{ type: 'topics', name: 't' }]);
  await assert.rejects(task('--describe --topic t --group g'), /may be specified together/);
  await assert.rejects(task('--alter --broker one --add-config a=b'), /must be a valid integer broker id/);
});
