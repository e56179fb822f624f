import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseTopics } from '#cli/kafka/reassign-partitions/plan.ts';
import { readTextFile } from '#cli/kit/json-fields.ts';
import { tempDirFor } from '../../../support/nodes/temp-dir.ts';

test("a tool's JSON file may have a byte order mark, and its faults get Apache Kafka's messages", (t) => {
  const path = join(tempDirFor(t), 'topics.json');
  const read = (text: string, encoding: BufferEncoding = 'utf8') => {
    writeFileSync(path, text, encoding);
    return parseTopics(readTextFile(path));
  };
  const marked = '\ufeff{"topics": [{"topic": "a"}]}\r\n';
  assert.deepEqual(read(marked), ['a']);
  assert.throws(() => read(marked, 'utf16le'), /topics\.json: it is not UTF-8/);
  const faults = {
    '{': 'The input string is not a valid JSON',
    '[]': 'Expected JSON object, received []',
    '{"version": 2}': 'Not supported version field value 2',
    '{"version": "1"}': 'Expected `Integer` value, received "1"',
    '{"topics": null}': 'Expected JSON array, received null',
    '{"topics": [{}]}': 'No such field exists: `topic`',
    '{"topics": [{"topic": 1}]}': 'Expected `String` value, received 1',
  };
  for (const [text, message] of Object.entries(faults))
    assert.throws(() => read(text), { name: 'CommandError', message });
});
