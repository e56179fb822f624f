/** Compares the allowed feature downgrades with Apache Kafka's, from every metadata.version to every other. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { features, latestMetadataVersion, metadataVersions } from '#engine/protocol/features.ts';
import { type ApacheKafka, startApacheKafka } from '../../support/apache/apache-broker.ts';
import { apacheKafkaClasspath, requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import { type ControllerScenario, runScenario } from '../../support/apache/controller-scenario.ts';
import { ClusterNode, freeNodePorts } from '../../support/nodes/cluster.ts';

/** No session expires during a scenario. */
const properties = { 'broker.session.timeout.ms': '600000' };
const oldest = ['--release-version', '3.3-IV3'];
const upgrade = 1;
const safeDowngrade = 2;
const unsafeDowngrade = 3;
const types = [upgrade, safeDowngrade, unsafeDowngrade];

let apache: ApacheKafka;
let node: ClusterNode | undefined;

before(async () => {
  if (apacheKafkaClasspath() === null) return;
  const places = await freeNodePorts(2);
  node = new ClusterNode(places[0], places.slice(0, 1), { properties });
  await node.format(oldest);
  const { port, controllerPort } = places[1]!;
  const options = {
    // Use a static voter, because kraft.version would otherwise start at 1.
    properties: { ...properties, 'controller.quorum.voters': `1@127.0.0.1:${controllerPort}` },
    without: ['controller.quorum.bootstrap.servers'],
    ports: [port, controllerPort] as const,
    formatFlags: oldest,
  };
  [apache] = await Promise.all([startApacheKafka(options), node.start()]);
});

after(async () => {
  await Promise.all([apache?.stop(), node?.end()]);
});

type Level = readonly [feature: string, level: number];

class Levels {
  readonly #scenario: ControllerScenario;

  constructor(scenario: ControllerScenario) {
    this.#scenario = scenario;
  }

  async update(upgradeType: number, validateOnly: boolean, ...levels: readonly Level[]): Promise<void> {
    const featureUpdates = levels.map(([feature, maxVersionLevel]) => ({ feature, maxVersionLevel, upgradeType }));
    const title = `${validateOnly ? 'try' : 'set'} ${levels.join()} by ${upgradeType}`;
    await this.#scenario.ask(title, 57, 2, { timeoutMs: 60_000, featureUpdates, validateOnly });
  }

  /** Uses one request per feature, because Apache Kafka reorders the updates within a request. */
  async setEach(upgradeType: number, ...levels: readonly Level[]): Promise<void> {
    for (const level of levels) await this.update(upgradeType, false, level);
  }

  /** Validates every feature level with every upgrade type, without applying any. */
  async tryAll(...rows: readonly { readonly name: string; readonly levels: readonly number[] }[]): Promise<void> {
    for (const { name, levels } of rows) {
      for (const level of levels) for (const type of types) await this.update(type, true, [name, level]);
    }
  }
}

const metadataLevels = metadataVersions.map(({ level }) => level);
/** Includes one level above each feature's maximum. */
const others = features.map(({ name, maxLevel }) => ({
  name,
  levels: Array.from({ length: maxLevel + 2 }, (_, level) => level),
}));
const t = { topic: 't', leaderEpoch: 0 };

/** The order matters, because each scenario starts at the feature levels that the previous one left. */
const scenarios: Readonly<Record<string, (levels: Levels, scenario: ControllerScenario) => Promise<void>>> = {
  'from every metadata.version to each earlier version': async (levels) => {
    for (const level of metadataLevels.filter((each) => each < latestMetadataVersion)) {
      await levels.update(upgrade, false, ['metadata.version', level]);
      await levels.tryAll({ name: 'metadata.version', levels: metadataLevels.filter((each) => each <= level + 1) });
    }
  },
  'with brokers, topics and eligible leaders': async (levels, scenario) => {
    await levels.tryAll(...others);
    const on = (name: string, level: number): Level => [name, level];
    const newest = others.slice(1).map(({ name, levels: all }) => on(name, all.length - 2));
    await levels.setEach(upgrade, ...newest);
    await levels.tryAll(...others);
    await scenario.start(11, 12);
    await scenario.createTopic('t', [[11, 12]], { 'min.insync.replicas': '2' });
    await scenario.heartbeat(12, { wantFence: true });
    await scenario.describe('t');
    // Updates are atomic, and the last one is invalid.
    await levels.update(safeDowngrade, false, on('group.version', 0), on('metadata.version', 22));
    await levels.setEach(safeDowngrade, on('metadata.version', 24), on('share.version', 0));
    await scenario.register(13);
    await scenario.heartbeat(12);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 1, isr: [11, 12] }]);
    await scenario.heartbeat(12, { wantFence: true });
    await levels.update(safeDowngrade, true, on('eligible.leader.replicas.version', 0));
    await scenario.describe('t');
    await levels.setEach(safeDowngrade, on('eligible.leader.replicas.version', 0));
    await scenario.describe('t');
    await scenario.heartbeat(12);
    await scenario.describe('t');
    await levels.setEach(unsafeDowngrade, on('metadata.version', 23), on('transaction.version', 1));
    await levels.setEach(safeDowngrade, ...newest.map(([name]) => on(name, 0)));
    await levels.tryAll(...others);
    await scenario.createTopic('u', [[12, 11]]);
    await scenario.heartbeat(12, { wantFence: true });
    await levels.setEach(upgrade, on('metadata.version', 29), ...newest);
    await scenario.heartbeat(12);
    await scenario.describe('t');
  },
  'from the latest metadata.version': async (levels) => {
    await levels.update(upgrade, false, ['metadata.version', latestMetadataVersion]);
    await levels.tryAll({ name: 'metadata.version', levels: metadataLevels });
    await levels.update(upgrade, false, ['kraft.version', 1]);
    await levels.tryAll(...others);
    for (const type of [safeDowngrade, unsafeDowngrade]) await levels.update(type, false, ['kraft.version', 0]);
  },
};

for (const [title, scenario] of Object.entries(scenarios)) {
  test(`feature downgrades match Apache Kafka's: ${title}`, async (t) => {
    if (!requireApacheKafka(t) || node === undefined) return;
    const tell = (teller: ControllerScenario) => scenario(new Levels(teller), teller);
    const theirs = await runScenario(tell, apache);
    const ours = await runScenario(tell, { ...node.place, logDirectory: node.running.directory });
    assert.deepEqual(ours.told, theirs.told);
    assert.deepEqual(ours.records, theirs.records);
  });
}
