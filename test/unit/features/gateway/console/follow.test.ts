import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mentionIn } from '#features/gateway/console/follow/mentions.ts';
import { readJsonText } from '#features/gateway/http/json-text.ts';

const record = (value: string, key: unknown = null) => ({
  topic: 'orders',
  partition: 0,
  offset: 0,
  timestamp: 0,
  headers: [{ name: 'trace-id', value: btoa('t-9') }],
  key,
  keyType: 'text',
  value: readJsonText(value),
  valueType: 'json',
});

test('a key or id is found as a whole word, anywhere in a record', () => {
  const order = record('{"order":{"ids":[1,9007199254740993],"link":"orders/512","note":"5123","price":1.0}}', 'EU-17');
  const found = (text: string) => mentionIn(order, text);
  assert.equal(found('EU-17'), 'key');
  assert.equal(found('512'), 'value.order.link');
  assert.equal(found('9007199254740993'), 'value.order.ids[1]');
  assert.equal(found('t-9'), 'headers.trace-id');
  assert.equal(found('1.0'), 'value.order.price');
  for (const text of ['51', '9007199254740992', 'order', 'EU-1']) assert.equal(found(text), null, text);
});
