/** Compares the responses for BROKER_LOGGER resources on broker and controller listeners. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiKey } from '#engine/protocol/api-table.ts';
import type { DescribeConfigsResponse } from '#engine/protocol/generated/describe-configs-response.js';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { tool } from '../../support/apache/apache-tools.ts';
import { TestConnection } from '../../support/clients/test-connection.ts';
import { nodes } from './pair.ts';

const [set, remove, append, subtract] = [0, 1, 2, 3];
const apis = 'kafka.server.KafkaApis';

type Change = readonly [name: string, configOperation: number, value: string | null];

const cases: readonly (readonly [node: string, changes: readonly Change[], validateOnly?: true])[] = [
  [
    '1',
    [
      ['root', set, 'ERROR'],
      [apis, set, 'TRACE'],
    ],
  ],
  ['1', [[apis, set, 'FATAL']]],
  ['1', [[apis, set, 'INFO']], true],
  [
    '1',
    [
      [apis, set, 'WARN'],
      ['no.such', set, 'WARN'],
    ],
  ],
  ...['debug', 'OFF', 'ALL', '', null].map((level) => ['1', [[apis, set, level]]] as const),
  ['1', [[apis, append, 'WARN']]],
  ['1', [[apis, subtract, 'WARN']]],
  ['1', [[apis, 9, 'WARN']]],
  ['1', [['root', remove, null]]],
  ['1', [['no.such', remove, null]]],
  [
    '1',
    [
      [apis, set, 'WARN'],
      [apis, set, 'INFO'],
    ],
  ],
  ['1', []],
  ...['2', '', 'one', '+1', '99999999999', '4294967297'].map((node) => [node, [[apis, set, 'DEBUG']]] as const),
  ['1', [[apis, remove, null]]],
];

async function describe(wire: TestConnection, resourceName: string, configurationKeys: readonly string[]) {
  const request = { resources: [{ resourceType: 8, resourceName, configurationKeys }], includeSynonyms: true };
  const { results } = await wire.call<DescribeConfigsResponse>(apiKey.DescribeConfigs, 4, request);
  return results.map((result) => ({
    ...result,
    configs: result.configs.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  }));
}

function alter(wire: TestConnection, [resourceName, changes, validateOnly]: (typeof cases)[number]) {
  const configs = changes.map(([name, configOperation, value]) => ({ name, configOperation, value }));
  const resources = [{ resourceType: 8, resourceName, configs }];
  return wire.call(apiKey.IncrementalAlterConfigs, 1, { resources, validateOnly: validateOnly ?? false });
}

for (const port of ['port', 'controllerPort'] as const) {
  test(`loggers are described and altered as in Apache Kafka, through the ${port}`, async (t) => {
    if (!requireApacheKafka(t)) return;
    // Apache Kafka's controller fails with UNKNOWN_SERVER_ERROR if the level is null.
    const isNullLevel = ([, operation, value]: Change): boolean => operation === set && value === null;
    const compared = cases.filter(([, changes]) => port === 'port' || !changes.some(isNullLevel));
    const [ours, theirs] = await Promise.all(
      [nodes.ours, nodes.theirs].map(async (node) => {
        const wire = await TestConnection.connect(node[port]);
        const before = (await describe(wire, '1', ['root']))[0]!.configs[0]!.value;
        const seen: string[] = [];
        for (const each of compared)
          seen.push(
            JSON.stringify([each, await alter(wire, each), await describe(wire, each[0], ['root', apis, 'x'])]),
          );
        await alter(wire, ['1', [['root', set, before]]]);
        wire.socket.destroy();
        return seen;
      }),
    );
    for (const index of compared.keys()) assert.equal(ours![index], theirs![index]);
  });
}

test("Apache Kafka's kafka-configs.sh sets and deletes a level", async (t) => {
  if (!requireApacheKafka(t)) return;
  const logger = ['--entity-type', 'broker-loggers', '--entity-name', '1'];
  const others = { also: [[/^ {2}(?!kafka\.server\.KafkaApis=).*\n/gm, '']] } as const;
  await nodes.same(tool.configs, [...logger, '--alter', '--add-config', `${apis}=ERROR`]);
  assert.match(await nodes.same(tool.configs, [...logger, '--describe'], others), /KafkaApis=ERROR/);
  await nodes.same(tool.configs, [...logger, '--alter', '--delete-config', apis]);
});
