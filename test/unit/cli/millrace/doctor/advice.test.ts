import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advertisedListenerAdvice } from '#cli/millrace/doctor/advice.ts';

test('the advice gives the config line to set, and its location', () => {
  const asked = { host: 'broker1.example.com', port: 9092 };
  const local = advertisedListenerAdvice(
    asked,
    { nodeId: 1, host: 'localhost', port: 9092 },
    { file: '/etc/kafka/a.properties', line: 7 },
  );
  assert.match(local, /^localhost always refers to the local machine/);
  assert.match(local, /In \/etc\/kafka\/a\.properties, line 7,/);
  assert.match(local, /: advertised\.listeners=PLAINTEXT:\/\/broker1\.example\.com:9092 /);
  const port = advertisedListenerAdvice(asked, { nodeId: 2, host: 'broker1.example.com', port: 19092 }, null);
  assert.match(port, /In the properties file of node 2, .*PLAINTEXT:\/\/broker1\.example\.com:9092 /);
  assert.match(
    advertisedListenerAdvice(asked, { nodeId: 2, host: 'b', port: 1 }, { file: 'f', line: null }),
    /the key is not set yet/,
  );
});
