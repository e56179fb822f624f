import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partitionFilter } from '#cli/kafka/get-offsets/partition-filter.ts';
import { ParsedOptions } from '#cli/kit/option-parser.ts';

const partitions = ['a', 'b'].flatMap((topic) => [0, 1, 2, 3].map((partition) => [topic, partition] as const));

function chosen(options: Readonly<Record<string, string>>): string {
  const given = new Map(Object.entries(options).map(([name, value]) => [name, [value]]));
  const filter = partitionFilter(new ParsedOptions(given, []));
  return partitions
    .filter(([topic, partition]) => filter(topic, partition))
    .map((each) => each.join(''))
    .join(' ');
}

test('partitions are selected with --topic and --partitions, or with --topic-partitions', () => {
  assert.equal(chosen({ topic: 'a', partitions: '0,3' }), 'a0 a3');
  assert.equal(chosen({ 'topic-partitions': 'a:1-3,b:3' }), 'a1 a2 b3');
  assert.equal(chosen({ 'topic-partitions': 'a:2-,b:-1' }), 'a2 a3 b0');
  assert.equal(chosen({ 'topic-partitions': ':1' }), 'a1 b1');
  assert.equal(chosen({ 'topic-partitions': 'a:0' }), 'a0');
  assert.throws(() => chosen({ 'topic-partitions': 'a:b' }), /Invalid rule specification: a:b/);
  assert.throws(() => chosen({ partitions: '1,x' }), /numeric partition ids, but received: 1,x/);
  assert.throws(() => chosen({ topic: 'a', 'topic-partitions': 'b' }), /cannot be used with/);
});
