import assert from 'node:assert/strict';
import { test } from 'node:test';
import { brokerFeatures } from '#engine/coordinator/node-settings.ts';
import { parseBrokerConfig } from '#engine/metadata/config/broker-config.ts';
import { configSource, describeBrokerDefault, describeTopic } from '#engine/metadata/config/describe.ts';
import { chosenMinIsrText, defaultMinIsrFeature, minIsrKey } from '#engine/metadata/config/min-insync-replicas.ts';
import { resolveBroker } from '#engine/metadata/config/resolve.ts';
import { topicMinIsr } from '#engine/metadata/config/topic-config.ts';
import { minProperties } from '../../../../support/samples/minimal-properties.ts';

const layer = (text?: string) => new Map(text === undefined ? [] : [[minIsrKey, text]]);
const options = { keys: [minIsrKey], includeSynonyms: false, includeDocumentation: false };

function broker({ file, cluster, own }: { file?: string; cluster?: string; own?: string }) {
  const fixed = parseBrokerConfig(new Map([...Object.entries(minProperties), ...layer(file)]));
  return resolveBroker(fixed, { clusterWide: layer(cluster), ofBroker: layer(own) });
}

test('the 1 that a controller stores by itself counts as unset, and every other value wins', () => {
  const of = (layers: Parameters<typeof broker>[0], topic?: string) => topicMinIsr(layer(topic), broker(layers));
  assert.deepEqual([of({}), of({ cluster: '1' }), of({ cluster: '1', file: '3' })], [null, null, null]);
  assert.deepEqual([of({ file: '1' }), of({ file: '1', cluster: '1' }), of({ own: '1' })], [1, 1, 1]);
  assert.deepEqual([of({ cluster: chosenMinIsrText('1') }), of({ cluster: '2' }, '1')], [1, 1]);
  assert.deepEqual([of({ file: '3' }), of({ file: '1', cluster: '3' })], [3, 3]);
});

test('a broker with a 1 in its file does not register that it applies the default', () => {
  const applies = (layers: { file?: string }) => brokerFeatures(broker(layers).fixed).includes(defaultMinIsrFeature);
  assert.deepEqual([applies({}), applies({ file: '2' }), applies({ file: '1' })], [true, true, false]);
});

test('a topic is described with the minimum that applies to it', () => {
  const described = (cluster: string, replicas: number[], addingReplicas: number[] = []) => {
    const partition = { replicas, addingReplicas, isr: [1] };
    const [{ value, source }] = describeTopic(broker({ cluster }), new Map(), options, partition);
    return [value, source];
  };
  const stored = ['1', configSource.dynamicDefaultBrokerConfig];
  assert.deepEqual(described('1', [1, 2, 3]), ['2', configSource.defaultConfig]);
  assert.deepEqual(described('1', [1, 2]), stored);
  assert.deepEqual(described('1', [1, 2, 3], [3]), stored);
  assert.deepEqual(described(chosenMinIsrText('1'), [1, 2, 3]), stored);
});

test('a chosen 1 is described as it was given', () => {
  const state = broker({ cluster: chosenMinIsrText('1') });
  const [{ value, synonyms }] = describeBrokerDefault(state, { ...options, includeSynonyms: true });
  assert.deepEqual([value, synonyms[0].value], ['1', '1']);
});
