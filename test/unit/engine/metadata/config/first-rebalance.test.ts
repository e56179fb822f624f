import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { builtInProperties, parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { layOut, layoutProperties as ofCluster } from '#features/common/local-cluster/layout.ts';
import { embeddedProperties as ofTest } from '#features/embed/properties.ts';
import { repositoryRoot } from '#tools/source-files.ts';

const delayMs = (properties: ReadonlyMap<string, string>): number =>
  parseBrokerConfig(properties).values.number('group.initial.rebalance.delay.ms');
const example = (name: string) => parseProperties(readFileSync(join(repositoryRoot, 'config', name), 'utf8'));

test('a development broker has no initial rebalance delay', () => {
  const [node] = layOut({ brokers: 1, controllers: 0, basePort: 9092 });
  const place = { id: 1, controllerPort: 9093, directory: 'd' };
  const brokers = {
    'without a file': builtInProperties(),
    'of a local cluster': new Map(Object.entries(ofCluster(node!, [node!], 'd'))),
    'of startBroker': new Map(Object.entries(ofTest(place, [place], 9092))),
    'of the example': example('server.properties'),
    'of the older example': example('kraft/server.properties'),
  };
  for (const [name, properties] of Object.entries(brokers)) assert.equal(delayMs(properties), 0, name);
});

test('group.initial.rebalance.delay.ms defaults to 3 seconds with a config file, as in Apache Kafka', () => {
  const own = new Map(example('server.properties'));
  own.delete('group.initial.rebalance.delay.ms');
  assert.equal(delayMs(own), 3000);
  assert.equal(delayMs(example('broker.properties')), 3000);
});
