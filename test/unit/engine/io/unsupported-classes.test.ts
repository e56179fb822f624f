import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSettings } from '#engine/coordinator/settings.ts';

const plugins = {
  'authorizer.class.name': 'own.Authorizer',
  'create.topic.policy.class.name': 'own.Policy',
  'remote.log.storage.system.enable': 'true',
  'remote.log.storage.manager.class.name': 'own.Storage',
  'remote.log.metadata.manager.class.name': 'own.Metadata',
};
const ofPlugins = [
  /own.Authorizer.*use .*StandardAuthorizer/,
  /own.Policy.*ACLs/,
  /own.Storage.*Use io.aiven/,
  /own.Metadata.*TopicBased/,
];
const provider = { 'config.providers': 'vault', 'config.providers.vault.class': 'own.Vault' };

function read(properties: Readonly<Record<string, string>>) {
  return readSettings(Object.entries(properties).flatMap(([key, value]) => ['--override', `${key}=${value}`]));
}

function assertRefused(properties: Readonly<Record<string, string>>, expected: readonly RegExp[]): void {
  assert.throws(
    () => read(properties),
    ({ message }: Error) => {
      const lines = message.split('\n');
      assert.equal(lines.length, expected.length, message);
      for (const [at, pattern] of expected.entries()) assert.match(lines[at], pattern);
      return true;
    },
  );
}

test('all unsupported classes are reported at once, each with its replacement', () => {
  assertRefused(plugins, ofPlugins);
  const blocking = {
    ...provider,
    'process.roles': 'broker,controller',
    'ssl.key.password': `\${vault:key}`,
    'group.consumer.assignors': 'range,own.Assignor',
  };
  assertRefused({ ...plugins, ...blocking }, [
    /own.Vault.*DirectoryConfigProvider/,
    /own.Assignor.*use uniform or range/,
    ...ofPlugins,
  ]);
  const { 'remote.log.metadata.manager.class.name': _, ...others } = plugins;
  const aiven = {
    'remote.log.storage.manager.class.name': 'io.aiven.kafka.tieredstorage.RemoteStorageManager',
    'rsm.config.storage.backend.class': 'io.aiven.kafka.tieredstorage.storage.gcs.GcsStorage',
  };
  assertRefused({ ...others, ...aiven }, [...ofPlugins.slice(0, 2), /backend.class .*s3.endpoint.url/]);
});

test('a provider that no variable uses, and the classes of a disabled tier, do not stop a node', () => {
  assert.ok(read({ ...provider, 'remote.log.storage.manager.class.name': 'own.Storage' }).config.isBroker);
});
