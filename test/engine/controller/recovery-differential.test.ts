/**
 * Apache Kafka's controller and ours recover partitions with an empty ISR and ELR using the same records (KIP-966,
 * KIP-704). The controller is restarted after all brokers have gone, because sessions outlast the test and a live
 * session blocks a broker's next incarnation.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type ApacheKafka, startApacheKafka } from '../../support/apache/apache-broker.ts';
import { requireApacheKafka } from '../../support/apache/apache-kafka.ts';
import {
  type ControllerScenario,
  type ProposedIsr,
  runScenario,
  type ScenarioNode,
} from '../../support/apache/controller-scenario.ts';
import { startMillrace } from '../../support/nodes/millrace.ts';
import { tempDirFor } from '../../support/nodes/temp-dir.ts';

const properties = { 'broker.session.timeout.ms': '600000' };

/** A single-partition topic on three dedicated brokers, the first of which was the last leader. */
class LostPartition {
  readonly topic: string;
  readonly ids: readonly [number, number, number];
  readonly #scenario: ControllerScenario;

  constructor(scenario: ControllerScenario, at: number) {
    this.topic = `lost-${at}`;
    // Apache Kafka writes the ELR in Java set order, which is by broker ID modulo 16.
    const first = 10 + 16 * at;
    this.ids = [first, first + 1, first + 2];
    this.#scenario = scenario;
  }

  async loseAllReplicas(configs: Readonly<Record<string, string>>): Promise<void> {
    await this.#scenario.start(...this.ids);
    await this.#scenario.createTopic(this.topic, [this.ids], configs);
    for (const id of this.ids.toReversed()) await this.#scenario.heartbeat(id, { wantFence: true });
    await this.#scenario.describe(this.topic);
  }

  /** Registers a new incarnation of the broker after a clean or unclean shutdown. */
  async register(which: number, how: 'clean' | 'unclean'): Promise<void> {
    await this.#scenario.register(this.ids[which]!, { incarnation: 1, previous: how === 'clean' ? 'last' : 'none' });
    await this.#scenario.describe(this.topic);
  }

  async comes(which: number): Promise<void> {
    await this.#scenario.heartbeat(this.ids[which]!);
    await this.#scenario.describe(this.topic);
  }

  async goes(which: number): Promise<void> {
    await this.#scenario.heartbeat(this.ids[which]!, { wantFence: true });
    await this.#scenario.describe(this.topic);
  }

  async elect(type: 'preferred' | 'unclean'): Promise<void> {
    await this.#scenario.elect(type === 'preferred' ? 0 : 1, this.topic, [0]);
    await this.#scenario.describe(this.topic);
  }

  async reassign(...to: readonly number[]): Promise<void> {
    await this.#scenario.reassign(
      this.topic,
      0,
      to.map((which) => this.ids[which]!),
    );
    await this.#scenario.describe(this.topic);
  }

  /** Sends AlterPartition from the first member of the ISR. */
  async alter(epochs: Pick<ProposedIsr, 'leaderEpoch' | 'partitionEpoch'>, isr: number[], recovering = false) {
    const ids = isr.map((which) => this.ids[which]!);
    await this.#scenario.alterPartition(ids[0]!, [{ ...epochs, topic: this.topic, isr: ids, recovering }]);
    await this.#scenario.describe(this.topic);
  }
}

interface Recovery {
  readonly configs: Readonly<Record<string, string>>;
  comeBack(lost: LostPartition): Promise<void>;
}

const two = { 'min.insync.replicas': '2' };

const recoveries: Readonly<Record<string, Recovery>> = {
  'the last known leader is re-elected and recovers when the ISR and ELR are empty': {
    configs: two,
    async comeBack(lost) {
      for (const which of [1, 2, 0]) await lost.register(which, 'unclean');
      for (const which of [1, 2]) await lost.comes(which);
      await lost.elect('preferred');
      await lost.comes(0);
      const epochs = { leaderEpoch: 2, partitionEpoch: 6 };
      await lost.alter(epochs, [0, 1], true);
      await lost.alter(epochs, [0], true);
      await lost.alter(epochs, [0]);
      await lost.alter({ ...epochs, partitionEpoch: 7 }, [0, 1]);
      await lost.alter({ ...epochs, partitionEpoch: 8 }, [0, 1, 2]);
    },
  },
  'the last known leader returns first, and is fenced again before it has recovered': {
    configs: two,
    async comeBack(lost) {
      await lost.register(0, 'unclean');
      await lost.comes(0);
      for (const which of [1, 2]) await lost.register(which, 'unclean');
      await lost.comes(0);
      await lost.goes(0);
      await lost.comes(1);
      await lost.comes(0);
      await lost.alter({ leaderEpoch: 4, partitionEpoch: 8 }, [0, 1]);
    },
  },
  'the last known leader returns after a clean shutdown': {
    configs: two,
    async comeBack(lost) {
      await lost.register(1, 'unclean');
      await lost.register(0, 'clean');
      await lost.comes(1);
      await lost.comes(0);
      await lost.alter({ leaderEpoch: 2, partitionEpoch: 5 }, [0, 1]);
    },
  },
  'a replica that shut down cleanly is elected instead of the last known leader': {
    configs: two,
    async comeBack(lost) {
      await lost.register(0, 'unclean');
      await lost.register(1, 'clean');
      await lost.comes(0);
      await lost.comes(1);
      await lost.alter({ leaderEpoch: 2, partitionEpoch: 5 }, [1, 0]);
    },
  },
  'the last known leader returns with min.insync.replicas=1': {
    configs: { 'min.insync.replicas': '1' },
    async comeBack(lost) {
      for (const which of [1, 0]) await lost.register(which, 'unclean');
      await lost.comes(1);
      await lost.comes(0);
      await lost.alter({ leaderEpoch: 2, partitionEpoch: 5 }, [0]);
    },
  },
  'a requested unclean election bypasses the last known leader': {
    configs: two,
    async comeBack(lost) {
      for (const which of [0, 1]) await lost.register(which, 'unclean');
      await lost.comes(2);
      await lost.elect('unclean');
      await lost.comes(0);
      await lost.elect('preferred');
      await lost.alter({ leaderEpoch: 2, partitionEpoch: 6 }, [2]);
      await lost.elect('unclean');
    },
  },
  'with unclean elections enabled, the controller does not wait for the last known leader': {
    configs: { ...two, 'unclean.leader.election.enable': 'true' },
    async comeBack(lost) {
      for (const which of [0, 1, 2]) await lost.register(which, 'unclean');
      await lost.comes(2);
      await lost.comes(0);
      await lost.goes(2);
      await lost.comes(2);
    },
  },
  'a reassignment removes the last known leader from the replicas': {
    configs: two,
    async comeBack(lost) {
      for (const which of [0, 1]) await lost.register(which, 'unclean');
      await lost.comes(1);
      await lost.reassign(1, 2);
      await lost.comes(0);
      await lost.comes(2);
      await lost.elect('unclean');
    },
  },
};

/** The responses of each recovery, and all metadata records. */
interface Recovered {
  readonly chapters: ReadonlyMap<string, readonly unknown[]>;
  readonly records: readonly unknown[];
}

async function recoverAll(node: ScenarioNode, restart: () => Promise<void>): Promise<Recovered> {
  const chapters = new Map<string, readonly unknown[]>();
  const { records } = await runScenario(async (scenario) => {
    const all = Object.entries(recoveries).map(([title, recovery], at) => ({
      title,
      recovery,
      lost: new LostPartition(scenario, at),
    }));
    for (const { recovery, lost } of all) await lost.loseAllReplicas(recovery.configs);
    await restart();
    await scenario.reconnect();
    for (const { title, recovery, lost } of all) {
      const from = scenario.told.length;
      await recovery.comeBack(lost);
      chapters.set(title, scenario.told.slice(from));
    }
  }, node);
  return { chapters, records };
}

async function recoverOnApache(t: TestContext): Promise<Recovered> {
  const logDirectory = tempDirFor(t);
  let node: ApacheKafka = await startApacheKafka({ properties, logDirectory });
  t.after(() => node.stop());
  return recoverAll(node, async () => {
    await node.stop();
    const ports = [node.port, node.controllerPort] as const;
    node = await startApacheKafka({ properties, logDirectory, ports, format: false });
  });
}

async function recoverOnMillrace(t: TestContext): Promise<Recovered> {
  const node = await startMillrace({ properties }, t);
  return recoverAll({ ...node, logDirectory: node.directory }, async () => {
    await node.stop();
    await node.restart();
  });
}

test('partitions with an empty ISR and ELR recover as in Apache Kafka', async (t) => {
  if (!requireApacheKafka(t)) return;
  const [theirs, ours] = await Promise.all([recoverOnApache(t), recoverOnMillrace(t)]);
  for (const title of Object.keys(recoveries)) {
    await t.test(title, () => assert.deepEqual(ours.chapters.get(title), theirs.chapters.get(title)));
  }
  assert.deepEqual(ours.records, theirs.records);
});
