import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { otlpSettings } from '#engine/metadata/config/otlp-settings.ts';
import fc from '../../../../support/samples/fast-check.ts';

function settingsOf(endpoint: string, headers = '') {
  const properties = {
    'process.roles': 'broker',
    'node.id': '1',
    'controller.quorum.bootstrap.servers': 'c:1',
    'controller.listener.names': 'CONTROLLER',
    'millrace.metrics.otlp.endpoint': endpoint,
    'millrace.metrics.otlp.headers': headers,
  };
  return otlpSettings(parseBrokerConfig(new Map(Object.entries(properties))).values);
}

test('an endpoint without a path gets the default OTLP path', () => {
  const urls = ['', 'http://collector:4318', ' https://[::1]/ ', 'http://p:9090/api/v1/otlp/v1/metrics'];
  assert.deepEqual(
    urls.map((url) => settingsOf(url)?.url),
    [undefined, 'http://collector:4318/v1/metrics', 'https://[::1]/v1/metrics', 'http://p:9090/api/v1/otlp/v1/metrics'],
  );
});

test('an invalid endpoint or header is rejected at startup without being echoed', () => {
  const isQuiet = (key: string) => (error: Error) => error.message.includes(key) && !error.message.includes('hush');
  for (const url of ['hush:4317', 'grpc://hush', 'http://me:hush@collector', 'http://hush:99999']) {
    assert.throws(() => settingsOf(url), isQuiet('otlp.endpoint'));
  }
  for (const headers of ['hush', 'a=1,b c=hush', 'a=hush\nb=2', 'a=hushé']) {
    assert.throws(() => settingsOf('http://collector', headers), isQuiet('otlp.headers'));
  }
});

test('headers are read with or without escapes, and are always valid', () => {
  assert.deepEqual(settingsOf('http://c', 'A=Basic YQ==, b = 1%0A ,')!.headers, { a: 'Basic YQ==', b: '1%0A' });
  fc.assert(
    fc.property(fc.string(), (value) => {
      const { headers } = settingsOf('http://c', `key=${encodeURIComponent(value)}`)!;
      assert.equal(new Headers(headers).get('key'), value.trim());
    }),
    { numRuns: 30 },
  );
});
