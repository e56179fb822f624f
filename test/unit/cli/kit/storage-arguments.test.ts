import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseStorageArguments } from '#cli/kit/storage-arguments.ts';
import { UsageError } from '#cli/kit/usage-error.ts';

test('flags are accepted in their long and short forms', () => {
  const short = parseStorageArguments(['format', '-c', 'f', '-t', 'id', '-g', '-f', 'a=1', '-f', 'b=2', '-N']);
  const long = parseStorageArguments([
    'format',
    '--config=f',
    '--cluster-id',
    'id',
    '--ignore-formatted',
    '--feature=a=1',
    '--feature',
    'b=2',
    '--no-initial-controllers',
  ]);
  assert.deepEqual(short, long);
  assert.deepEqual(short.features, ['a=1', 'b=2']);
  assert.equal(short.standalone, false);
});

test('invalid command lines are rejected with the usage text', () => {
  const refused: readonly (readonly [string[], RegExp])[] = [
    [[], /too few arguments/],
    [['bogus'], /invalid choice: 'bogus'/],
    [['format', '-c', 'f'], /argument --cluster-id\/-t is required/],
    [['format', '-t', 'x'], /argument --config\/-c is required/],
    [
      ['format', '-c', 'f', '-t', 'x', '-s', '-N'],
      /--no-initial-controllers\/-N: not allowed with argument --standalone\/-s/,
    ],
    [['info', '-c', 'f', '--bogus'], /--bogus/],
    [['random-uuid', 'more'], /more/],
    [['feature-dependencies'], /argument --feature\/-f is required/],
  ];
  for (const [args, words] of refused) {
    assert.throws(
      () => parseStorageArguments(args),
      (error) => error instanceof UsageError && words.test(error.message) && error.usage.startsWith('usage: '),
      args.join(' '),
    );
  }
  assert.throws(() => parseStorageArguments(['format', '-h']), {
    name: 'TextRequested',
    message: /--initial-controllers/,
  });
});
