/** The properties files that Millrace comes with. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { test } from 'node:test';
import { isLoopback } from '#engine/base/host-address.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { brokerKeys, nodeKeys } from '#engine/metadata/config/definitions.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { readSource, repositoryRoot } from '#tools/source-files.ts';

const apacheFile = 'config/apache-kafka-defaults.properties';
const apacheDefaults = parseProperties(readSource(apacheFile));
const nodeFiles = globSync(['config/**/*.properties', 'tools/release/debian/*.properties'], {
  cwd: repositoryRoot,
}).filter((path) => path !== apacheFile);

test('the files for nodes bind to loopback, and keep no data in /tmp', () => {
  assert.ok(nodeFiles.length > 0);
  for (const path of nodeFiles) {
    const { listeners, gatewayListeners, metricsListener, logDirs } = parseBrokerConfig(
      parseProperties(readSource(path)),
    );
    for (const { host } of [...listeners, ...gatewayListeners, metricsListener!]) assert.ok(isLoopback(host), path);
    assert.doesNotMatch(logDirs.join(), /\btmp\b/, path);
  }
});

test('the files for nodes set no number of replicas, which would be unsafe once there are three nodes', () => {
  for (const path of nodeFiles) assert.doesNotMatch(readSource(path), /replication\.factor|min\.isr/, path);
});

test("the table of safer defaults has the settings of Apache Kafka's defaults, in the same order", () => {
  const [section] = /^## Safer defaults\n.*?^## /ms.exec(readSource('docs/reference/compatibility.md'))!;
  const lastCells = section.match(/[^|]*\|$/gm)!.join();
  assert.deepEqual(
    Array.from(lastCells.matchAll(/`([^`=]+)=([^`]*)`/g), ([, key, value]) => [key, value]),
    [...apacheDefaults],
  );
});

test("Apache Kafka's defaults can precede each file, and its own keys have the values that it defines", () => {
  for (const path of nodeFiles) {
    const config = parseBrokerConfig(parseProperties(readSource(apacheFile) + readSource(path)));
    const ignored = [...config.unknownKeys, ...config.inertKeys].filter((key) => apacheDefaults.has(key));
    assert.deepEqual(ignored, [], path);
    for (const name of apacheDefaults.keys()) {
      // definitions.test.ts compares these defaults with Apache Kafka's.
      if (brokerKeys.has(name)) assert.deepEqual(config.values.get(name), brokerKeys.get(name)!.defaultValue, name);
    }
  }
});

test("each key whose definition describes another default than Apache Kafka's is listed", () => {
  const differing = [...nodeKeys.values()].filter(({ name, documentation }) =>
    (brokerKeys.has(name) ? /If it is not set, / : /, as in Apache Kafka\./).test(documentation),
  );
  assert.ok(differing.length > 0);
  assert.deepEqual(
    differing.map(({ name }) => name).filter((name) => !apacheDefaults.has(name)),
    [],
  );
});
