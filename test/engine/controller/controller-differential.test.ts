import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type ApacheKafka, startApacheKafka } from '../../support/apache/apache-broker.ts';
import { apacheKafkaClasspath, requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { runScenario } from '../../support/apache/controller-scenario.ts';
import { type Millrace, startMillrace } from '../../support/nodes/millrace.ts';
import { controllerScenarios } from './controller-scenarios.ts';

/** No session expires during a scenario. */
const properties = { 'broker.session.timeout.ms': '600000' };
let apache: ApacheKafka;
let millrace: Millrace;

before(async () => {
  if (apacheKafkaClasspath() === null) return;
  [apache, millrace] = await Promise.all([startApacheKafka({ properties }), startMillrace({ properties })]);
});

after(async () => {
  await Promise.all([apache?.stop(), millrace?.[Symbol.asyncDispose]()]);
});

for (const [title, scenario] of Object.entries(controllerScenarios)) {
  test(`the controller's responses and records match Apache Kafka's: ${title}`, async (t) => {
    if (!requireApacheKafka(t)) return;
    const theirs = await runScenario(scenario, apache);
    const ours = await runScenario(scenario, { ...millrace, logDirectory: millrace.directory });
    assert.deepEqual(ours.told, theirs.told);
    assert.deepEqual(ours.records, theirs.records);
    assert.ok(theirs.told.length > 0);
  });
}
