/** The controller scenarios at a metadata.version without ELR, which has different records and ISR rules. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { type ApacheKafka, startApacheKafka } from '../../support/apache/apache-broker.ts';
import { apacheKafkaClasspath, requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { type ControllerScenario, runScenario } from '../../support/apache/controller-scenario.ts';
import { ClusterNode, freeNodePorts } from '../../support/nodes/cluster.ts';
import { controllerScenarios } from './controller-scenarios.ts';

/** No session expires during a scenario. */
const properties = { 'broker.session.timeout.ms': '600000' };
const release = ['--release-version', '3.9-IV0'];
/** Scenarios that do not depend on the version, or that need later features. */
const leftOut = [
  'invalid registrations are rejected',
  'features are supported by every node, or not at all',
  'configs of other nodes are accepted',
];

let apache: ApacheKafka;
let node: ClusterNode | undefined;

before(async () => {
  if (apacheKafkaClasspath() === null) return;
  const places = await freeNodePorts(1);
  node = new ClusterNode(places[0], places, { properties });
  await node.format(release);
  [apache] = await Promise.all([startApacheKafka({ properties, moreFormatFlags: release }), node.start()]);
});

after(async () => {
  await Promise.all([apache?.stop(), node?.end()]);
});

/** Runs last, because the upgrade is irreversible. */
const upgrade = async (scenario: ControllerScenario): Promise<void> => {
  const update = async (feature: string, maxVersionLevel: number, upgradeType: number) => {
    const featureUpdates = [{ feature, maxVersionLevel, upgradeType }];
    const request = { timeoutMs: 10_000, featureUpdates, validateOnly: false };
    await scenario.ask(`update ${feature} to ${maxVersionLevel}`, 57, 2, request);
  };
  await scenario.start(11, 12);
  await scenario.createTopic('t', [[11, 12]], { 'min.insync.replicas': '2' });
  await update('eligible.leader.replicas.version', 1, 1);
  await update('metadata.version', 26, 1);
  await update('metadata.version', 21, 2);
  await scenario.heartbeat(12, { wantFence: true });
  await update('eligible.leader.replicas.version', 1, 1);
  await scenario.heartbeat(12);
  await scenario.alterPartition(11, [{ topic: 't', leaderEpoch: 0, partitionEpoch: 1, isr: [11, 12] }]);
  await scenario.heartbeat(12, { wantFence: true });
  await scenario.heartbeat(11, { wantFence: true });
  await update('metadata.version', 30, 1);
  await scenario.heartbeat(11);
  await scenario.alterPartition(11, [{ topic: 't', leaderEpoch: 2, partitionEpoch: 5, isr: [11] }]);
  await update('eligible.leader.replicas.version', 0, 2);
  await scenario.heartbeat(12);
  await scenario.heartbeat(11, { wantFence: true });
};

for (const [title, scenario] of Object.entries({ ...controllerScenarios, 'a cluster is upgraded': upgrade })) {
  if (leftOut.includes(title)) continue;
  test(`at metadata.version 3.9 the controller matches Apache Kafka's: ${title}`, async (t) => {
    if (!requireApacheKafka(t) || node === undefined) return;
    const theirs = await runScenario(scenario, apache);
    const ours = await runScenario(scenario, { ...node.place, logDirectory: node.running.directory });
    assert.deepEqual(ours.told, theirs.told);
    assert.deepEqual(ours.records, theirs.records);
  });
}
