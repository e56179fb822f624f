import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  brokerOptionNames,
  checkNames,
  checkOptions,
  checkTopics,
  readOptionNames,
} from '#features/embed/check-options.ts';

test('an unknown option causes a warning that names it, and no error', (t) => {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  checkNames({ propertys: {} }, brokerOptionNames, 'startBroker');
  checkNames({ nodes: 3 }, brokerOptionNames, 'startBroker');
  checkNames({ timeoutS: 5 }, readOptionNames, 'read');
  checkTopics({ orders: { partition: 3 }, bills: { partitions: 3 } });
  assert.deepEqual(
    mock.calls.map((call) => call.arguments[0]),
    [
      'startBroker: there is no option propertys (did you mean properties?)',
      'startBroker: there is no option nodes',
      'read: there is no option timeoutS (did you mean timeoutMs?)',
      'topics: orders: there is no option partition (did you mean partitions?)',
    ],
  );
});

test('a null option counts as unset', () => {
  const unset: object = { port: null, properties: null, logLevel: null };
  checkOptions(unset);
  for (const [name, value] of Object.entries({ port: '9092', properties: 1, logLevel: 'loud', directory: 1 })) {
    const wrong: object = { [name]: value };
    assert.throws(() => checkOptions(wrong), new RegExp(`^RangeError: ${name}: `));
  }
});
