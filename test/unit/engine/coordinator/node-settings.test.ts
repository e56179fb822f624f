import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cordonedDirectories, registeredProperties } from '#engine/coordinator/node-settings.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { serverProperties } from '../../../support/worlds/controller-fixture.ts';

const directories = [{ path: '/a' }, { path: '/b' }];

function cordoned(fixed: string | null, ofBroker: Record<string, string>): string[] {
  const properties = new Map([...serverProperties, ['log.dirs', '/a,/b']]);
  if (fixed !== null) properties.set('cordoned.log.dirs', fixed);
  const configs = (_type: number, name: string) => new Map(Object.entries(name === '1' ? ofBroker : {}));
  return cordonedDirectories(parseBrokerConfig(properties), directories)({ configs }).map(({ path }) => path);
}

test('cordoned directories follow the current configuration', () => {
  assert.deepEqual(cordoned(null, {}), []);
  assert.deepEqual(cordoned('/b', {}), ['/b']);
  assert.deepEqual(cordoned('/b', { 'cordoned.log.dirs': '/a' }), ['/a']);
  assert.deepEqual(cordoned(null, { 'cordoned.log.dirs': '*' }), ['/a', '/b']);
});

test('a directory is cordoned under any spelling of its path, and no other directory is', () => {
  const cordonedBy = (entry: string): string[] => {
    const properties = new Map([...serverProperties, ['log.dirs', 'b,./a/b/'], ['cordoned.log.dirs', entry]]);
    const found = cordonedDirectories(parseBrokerConfig(properties, '/srv'), [
      { path: '/srv/b' },
      { path: '/srv/a/b' },
    ]);
    return found({ configs: () => new Map() }).map(({ path }) => path);
  };
  for (const entry of ['b', './b/', '/srv/b', '/srv//a/../b', '../srv/b'])
    assert.deepEqual(cordonedBy(entry), ['/srv/b']);
  assert.deepEqual(cordonedBy('/srv/a/b'), ['/srv/a/b']);
  assert.throws(() => cordonedBy('/elsewhere/b'), /Missing entries : \/elsewhere\/b/);
  // A tool does not know the directory in which the node will run.
  assert.ok(parseBrokerConfig(new Map([...serverProperties, ['log.dirs', 'b'], ['cordoned.log.dirs', '/srv/b']])));
});

test('a controller registers its machine, and the settings that no broker of the same process can report', () => {
  const registered = (isBroker: boolean, machine: string) => {
    const originals = new Map([...serverProperties, ['millrace.machine', machine], ['min.insync.replicas', ' 2 ']]);
    return registeredProperties({ ...parseBrokerConfig(serverProperties), originals, isBroker });
  };
  const [machine, minimum] = [
    { name: 'millrace.machine', value: 'a' },
    { name: 'min.insync.replicas', value: '2' },
  ];
  assert.deepEqual(registered(true, 'a'), [machine]);
  assert.deepEqual(registered(false, 'a'), [machine, minimum]);
  assert.deepEqual(registered(false, ' '), [minimum]);
});
