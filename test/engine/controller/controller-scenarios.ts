/** The requests of a broker's lifecycle, as scenarios for `test/engine/controller/controller-differential.test.ts`. */

import { type ControllerScenario, uuidOf } from '../../support/apache/controller-scenario.ts';
import { supportedFeatures } from '../../support/worlds/controller-fixture.ts';

export type Scenario = (scenario: ControllerScenario) => Promise<void>;

const elrTopic = { 'min.insync.replicas': '2' };

export const controllerScenarios: Readonly<Record<string, Scenario>> = {
  'invalid registrations are rejected': async (scenario) => {
    await scenario.register(11, { clusterId: 'bm90LXRoaXMtY2x1c3Rlcg' });
    await scenario.register(11, { directories: [] });
    await scenario.register(11, { directories: [uuidOf('d', 1), uuidOf('d', 1)] });
    await scenario.register(11, { directories: ['AAAAAAAAAAAAAAAAAAAAAQ'] });
    await scenario.register(11, { features: [] });
    const old = { name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 20 };
    await scenario.register(11, { features: [old] });
    await scenario.register(11);
    await scenario.register(12, { directories: [uuidOf('directory', 11)] });
  },

  'a registration cannot be replaced while its session is active': async (scenario) => {
    await scenario.register(11);
    await scenario.register(11, { incarnation: 1 });
    await scenario.heartbeat(11, { stale: true });
    await scenario.heartbeat(11, { offset: 0n });
    await scenario.heartbeat(11);
    await scenario.register(11, { incarnation: 2 });
    await scenario.register(11, { incarnation: 1, rack: 'b' });
    await scenario.heartbeat(12);
  },

  'leadership changes as brokers are fenced and unfenced': async (scenario) => {
    await scenario.start(11, 12, 13);
    await scenario.createTopic('t', [
      [11, 12, 13],
      [12, 13, 11],
    ]);
    await scenario.heartbeat(11, { wantFence: true });
    await scenario.heartbeat(12, { wantFence: true });
    await scenario.heartbeat(13, { wantFence: true });
    await scenario.heartbeat(12);
    await scenario.heartbeat(13);
    await scenario.heartbeat(11);
  },

  'a replica joins the ELR if the ISR shrinks below min.insync.replicas': async (scenario) => {
    await scenario.start(11, 12, 13);
    await scenario.createTopic('t', [[11, 12, 13]], elrTopic);
    await scenario.heartbeat(13, { wantFence: true });
    await scenario.heartbeat(12, { wantFence: true });
    await scenario.heartbeat(11, { wantFence: true });
    await scenario.heartbeat(13);
    await scenario.heartbeat(12);
    await scenario.alterPartition(12, [{ topic: 't', leaderEpoch: 2, partitionEpoch: 4, isr: [12] }]);
    await scenario.heartbeat(11);
    await scenario.alterPartition(12, [{ topic: 't', leaderEpoch: 2, partitionEpoch: 4, isr: [12, 11] }]);
  },

  'valid ISR changes are accepted, and invalid ones are rejected': async (scenario) => {
    await scenario.start(11, 12, 13);
    await scenario.createTopic('t', [[11, 12, 13]], elrTopic);
    const t = { topic: 't', leaderEpoch: 0, partitionEpoch: 0 };
    await scenario.alterPartition(11, [{ ...t, isr: [11, 12] }]);
    await scenario.alterPartition(11, [{ ...t, isr: [11] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 1, isr: [11] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 2, isr: [11, 12] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 3, isr: [11, 12] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 9, isr: [11] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 3, leaderEpoch: 1, isr: [11] }]);
    await scenario.alterPartition(12, [{ ...t, partitionEpoch: 3, isr: [11, 12] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 3, isr: [12] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 3, isr: [11, 14] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 3, isr: [11, 11] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 3, isr: [11], recovering: true }]);
    await scenario.alterPartition(11, [{ ...t, partition: 7, isr: [11] }]);
    await scenario.alterPartition(11, [{ ...t, topic: 'none', isr: [11] }]);
    await scenario.heartbeat(12, { wantFence: true });
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 4, isr: [11, 12] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 4, isr: [11, 13] }], 2);
  },

  'a re-registered broker has a new epoch': async (scenario) => {
    await scenario.start(11, 12);
    await scenario.createTopic('t', [[11, 12]]);
    await scenario.register(12, { incarnation: 0, rack: 'r' });
    await scenario.register(13);
    await scenario.register(13, { incarnation: 1 });
    await scenario.heartbeat(13);
    await scenario.createTopic('u', [[11, 13]]);
    const u = { topic: 'u', leaderEpoch: 0, partitionEpoch: 0 };
    await scenario.alterPartition(11, [{ ...u, isr: [11, 13], stale: [13] }]);
    await scenario.alterPartition(11, [{ ...u, isr: [11] }]);
    await scenario.alterPartition(11, [{ ...u, partitionEpoch: 1, isr: [11, 13] }]);
  },

  'a controlled shutdown waits for the other brokers': async (scenario) => {
    await scenario.start(11, 12, 13);
    await scenario.createTopic('t', [[11, 12, 13]], elrTopic);
    await scenario.heartbeat(11, { wantShutDown: true });
    await scenario.heartbeat(12, { offset: 1n });
    await scenario.heartbeat(11, { wantShutDown: true });
    await scenario.heartbeat(11);
    await scenario.createTopic('u', [[11, 12]]);
    await scenario.createTopic('v', [[11]]);
    await scenario.heartbeat(12);
    await scenario.heartbeat(13);
    await scenario.shutDown(11);
    await scenario.heartbeat(13, { wantShutDown: true });
    await scenario.heartbeat(13, { wantShutDown: true, wantFence: true });
  },

  'a broker reports offline and cordoned directories': async (scenario) => {
    const [a, b] = [uuidOf('a', 11), uuidOf('b', 11)];
    await scenario.register(11, { directories: [a, b] });
    await scenario.heartbeat(11);
    await scenario.start(12);
    await scenario.createTopic('t', [[11, 12], [12, 11], [11]], elrTopic);
    await scenario.heartbeat(11, { cordoned: [b] });
    await scenario.heartbeat(11, { offline: [b], cordoned: [b] });
    await scenario.heartbeat(11, { offline: [b], cordoned: null });
    await scenario.heartbeat(11, { offline: [uuidOf('c', 11)] });
  },

  'a broker with only cordoned directories gets no new replicas': async (scenario) => {
    await scenario.start(11, 12);
    await scenario.heartbeat(11, { cordoned: [uuidOf('directory', 11)] });
    await scenario.createTopic('t', [[11, 12]]);
    await scenario.createTopic('u', [[12]]);
    await scenario.create('v', 1, 9);
    await scenario.grow('u', 2, [[11]]);
    await scenario.reassign('u', 0, [12, 11]);
    await scenario.register(11, { rack: 'r' });
    await scenario.heartbeat(11, { cordoned: null });
    await scenario.heartbeat(11, { cordoned: [] });
  },

  'an unregistered broker is forgotten': async (scenario) => {
    await scenario.start(11, 12);
    await scenario.createTopic('t', [[11, 12], [11]], elrTopic);
    await scenario.ask('unregister 11', 64, 0, { brokerId: 11 });
    await scenario.ask('unregister 11', 64, 0, { brokerId: 11 });
    await scenario.heartbeat(11);
    await scenario.register(11, { incarnation: 1 });
    await scenario.heartbeat(11);
  },

  'a crashed broker is removed from the ELR': async (scenario) => {
    await scenario.start(11, 12);
    await scenario.createTopic('t', [[11, 12]], elrTopic);
    await scenario.heartbeat(12, { wantFence: true });
    await scenario.heartbeat(11, { wantFence: true });
    await scenario.ask('unregister 12', 64, 0, { brokerId: 12 });
    await scenario.register(12, { incarnation: 1, previous: 'last' });
    await scenario.heartbeat(12);
    await scenario.ask('unregister 11', 64, 0, { brokerId: 11 });
    await scenario.register(11, { incarnation: 1 });
    await scenario.heartbeat(11);
    await scenario.alterPartition(11, [{ topic: 't', leaderEpoch: 3, partitionEpoch: 6, isr: [11] }]);
    await scenario.alterPartition(11, [{ topic: 't', leaderEpoch: 4, partitionEpoch: 6, isr: [11] }]);
  },

  'leaders are elected on request': async (scenario) => {
    await scenario.start(11, 12, 13);
    await scenario.createTopic('t', [[11, 12], [12, 11], [13]]);
    await scenario.heartbeat(11, { wantFence: true });
    await scenario.elect(0, 't', [0, 1, 2, 3]);
    await scenario.heartbeat(11);
    await scenario.elect(0, 't', [0]);
    await scenario.alterPartition(12, [{ topic: 't', leaderEpoch: 1, partitionEpoch: 1, isr: [12, 11] }]);
    await scenario.elect(0, 't', [0, 0]);
    await scenario.elect(0, 'none', [0]);
    await scenario.elect(1, 't', [0, 2]);
    await scenario.elect(7, 't', [0]);
    await scenario.heartbeat(13, { wantFence: true });
    await scenario.elect(1, 't', [2]);
    await scenario.elect(0, null, []);
    await scenario.elect(1, null, []);
  },

  'an unclean leader has to recover': async (scenario) => {
    await scenario.start(11, 12);
    await scenario.createTopic('t', [[11, 12]]);
    await scenario.heartbeat(12, { wantFence: true });
    await scenario.heartbeat(11, { wantFence: true });
    await scenario.heartbeat(12);
    await scenario.elect(0, 't', [0]);
    await scenario.elect(1, 't', [0]);
    const t = { topic: 't', leaderEpoch: 2, partitionEpoch: 4 };
    await scenario.alterPartition(12, [{ ...t, isr: [12, 11], recovering: true }]);
    await scenario.alterPartition(12, [{ ...t, isr: [12], recovering: true }]);
    await scenario.alterPartition(12, [{ ...t, isr: [12] }]);
    await scenario.heartbeat(11);
    await scenario.alterPartition(12, [{ ...t, partitionEpoch: 5, isr: [12, 11] }]);
    await scenario.alterPartition(12, [{ ...t, partitionEpoch: 4, isr: [12, 11] }]);
    await scenario.alterPartition(12, [{ ...t, partitionEpoch: 3, isr: [12, 11] }]);
  },

  'an unclean election happens immediately if the topic enables it': async (scenario) => {
    await scenario.start(11, 12, 13);
    await scenario.createTopic('t', [[11, 12, 13]], { 'unclean.leader.election.enable': 'true' });
    await scenario.createTopic('u', [[11, 12]], { ...elrTopic, 'unclean.leader.election.enable': 'true' });
    await scenario.alterPartition(11, [{ topic: 't', leaderEpoch: 0, partitionEpoch: 0, isr: [11] }]);
    await scenario.alterPartition(11, [{ topic: 'u', leaderEpoch: 0, partitionEpoch: 0, isr: [11] }]);
    await scenario.heartbeat(11, { wantFence: true });
    await scenario.heartbeat(12, { wantFence: true });
    await scenario.heartbeat(13, { wantFence: true });
    await scenario.heartbeat(11);
    await scenario.heartbeat(12);
  },

  'replicas are reassigned': async (scenario) => {
    await scenario.start(11, 12, 13, 14);
    await scenario.createTopic(
      't',
      [
        [11, 12],
        [12, 11],
      ],
      elrTopic,
    );
    await scenario.reassign('t', 0, [13, 14]);
    await scenario.listReassignments(null);
    await scenario.listReassignments({ t: [0, 1, 5], none: [0] });
    const t = { topic: 't', leaderEpoch: 0, partitionEpoch: 1 };
    await scenario.alterPartition(11, [{ ...t, isr: [11, 12, 13] }]);
    await scenario.alterPartition(11, [{ ...t, partitionEpoch: 2, isr: [11, 12, 13, 14] }]);
    await scenario.listReassignments(null);
    await scenario.reassign('t', 1, [11, 12]);
    await scenario.reassign('t', 1, [11, 12, 13]);
    await scenario.reassign('t', 1, [11, 14]);
    await scenario.listReassignments(null);
    await scenario.reassign('t', 1, null);
    await scenario.reassign('t', 1, null);
    await scenario.listReassignments(null);
  },

  'invalid reassignments are rejected': async (scenario) => {
    await scenario.start(11, 12, 13);
    await scenario.createTopic('t', [[11, 12]]);
    await scenario.reassign('none', 0, [11]);
    await scenario.reassign('t', 5, [11]);
    await scenario.reassign('t', 0, []);
    await scenario.reassign('t', 0, [11, 11]);
    await scenario.reassign('t', 0, [11, 99]);
    await scenario.reassign('t', 0, [-1, 11]);
    await scenario.reassign('t', 0, null);
    await scenario.reassign('t', 0, [11], false);
    await scenario.reassign('t', 0, [11, 12, 13], false);
    await scenario.reassign('t', 0, [11, 13], false);
    await scenario.reassign('t', 0, [12, 13], false);
    await scenario.reassign('t', 0, [12], false);
    await scenario.reassign('t', 0, null, false);
  },

  'a reassignment is replaced while replication factor changes are disallowed': async (scenario) => {
    await scenario.start(11, 12, 13, 14);
    await scenario.createTopic('t', [[11, 12]]);
    await scenario.reassign('t', 0, [11, 12, 13]);
    await scenario.reassign('t', 0, [13, 14], false);
    await scenario.reassign('t', 0, [11, 12, 14], false);
    await scenario.reassign('t', 0, [14]);
    await scenario.reassign('t', 0, [13, 14], false);
    await scenario.reassign('t', 0, [13], false);
    await scenario.listReassignments(null);
  },

  'a reassignment completes with a retained replica down, unless it removes replicas overall': async (scenario) => {
    await scenario.start(11, 12, 13, 14);
    await scenario.createTopic('t', [
      [11, 12, 13],
      [11, 12, 13],
    ]);
    await scenario.createTopic('u', [[11, 13]]);
    await scenario.heartbeat(12, { wantFence: true });
    await scenario.reassign('t', 0, [11, 12, 14]);
    await scenario.reassign('t', 1, [11, 12]);
    await scenario.reassign('u', 0, [11, 12, 14]);
    await scenario.listReassignments({ t: [0, 1], u: [0] });
    const t = { topic: 't', leaderEpoch: 0, partitionEpoch: 2 };
    await scenario.alterPartition(11, [
      { ...t, isr: [11, 13, 14] },
      { ...t, topic: 'u', partitionEpoch: 1, isr: [11, 13, 14] },
    ]);
    await scenario.listReassignments({ t: [0, 1], u: [0] });
    await scenario.heartbeat(12);
    await scenario.alterPartition(11, [{ ...t, partition: 1, isr: [11, 12, 13] }]);
    await scenario.listReassignments({ t: [0, 1], u: [0] });
  },

  'a reassignment continues while brokers die': async (scenario) => {
    await scenario.start(11, 12, 13, 14);
    await scenario.createTopic('t', [[11, 12]], elrTopic);
    await scenario.reassign('t', 0, [13, 14]);
    await scenario.alterPartition(11, [{ topic: 't', leaderEpoch: 0, partitionEpoch: 1, isr: [11, 12, 13] }]);
    await scenario.heartbeat(11, { wantFence: true });
    await scenario.heartbeat(12, { wantFence: true });
    await scenario.reassign('t', 0, null);
    await scenario.heartbeat(13, { wantFence: true });
    await scenario.reassign('t', 0, null);
    await scenario.heartbeat(12);
    await scenario.listReassignments(null);
  },

  'brokers report the directories of their replicas': async (scenario) => {
    const [a, b, c] = [uuidOf('a', 11), uuidOf('b', 11), uuidOf('c', 11)];
    await scenario.register(11, { directories: [a, b] });
    await scenario.heartbeat(11);
    await scenario.start(12);
    await scenario.createTopic(
      't',
      [
        [11, 12],
        [12, 11],
        [11, 12],
      ],
      elrTopic,
    );
    // This topic has no ELR members, because a broker that has lost its log stays eligible in Apache Kafka but not
    // here.
    await scenario.createTopic('w', [
      [11, 12],
      [12, 11],
    ]);
    await scenario.assign(11, a, { t: [0, 1], w: [0, 1] });
    await scenario.assign(11, a, { t: [0] });
    await scenario.assign(11, b, { t: [2, 7], none: [0] });
    await scenario.assign(12, uuidOf('directory', 12), { t: [0] });
    await scenario.heartbeat(11, { offline: [b] });
    await scenario.assign(11, c, { t: [0], w: [0] });
    await scenario.assign(11, 'AAAAAAAAAAAAAAAAAAAAAg', { t: [1], w: [1] });
    await scenario.createTopic('u', [[12]]);
    await scenario.assign(11, a, { u: [0] });
    await scenario.assign(11, a, { w: [0, 1] });
    await scenario.heartbeat(11, { wantFence: true });
    await scenario.heartbeat(11);
  },

  'replica assignments are validated for new partitions and topics': async (scenario) => {
    await scenario.start(11, 12);
    await scenario.createTopic('t', [[11, 12]]);
    await scenario.grow('t', 3, [
      [12, 11],
      [11, 12],
    ]);
    await scenario.grow('t', 4, [[11]]);
    await scenario.grow('t', 4, [[11, 99]]);
    await scenario.grow('t', 4, [
      [11, 12],
      [12, 11],
    ]);
    await scenario.grow('t', 3, null);
    await scenario.grow('t', 2, null);
    await scenario.grow('none', 2, null);
    await scenario.heartbeat(12, { wantFence: true });
    await scenario.grow('t', 4, [[12, 11]]);
    await scenario.heartbeat(11, { wantFence: true });
    await scenario.grow('t', 5, [[12, 11]]);
    await scenario.createTopic('u', [[11, 12]]);
    await scenario.createTopic('u', [[11, 1], [1]]);
    await scenario.createTopic('u', [[99]]);
    await scenario.create('u', 1, 9);
    await scenario.create('u', 1, 0);
    await scenario.create('u', 0, 1);
  },

  'topics are deleted by name or by id, and not by both': async (scenario) => {
    await scenario.start(11);
    for (const name of ['a', 'b']) await scenario.createTopic(name, [[11]]);
    const [a, idOfA] = [{ name: 'a' }, { idOf: 'a' }];
    await scenario.delete(a, idOfA);
    await scenario.delete(idOfA, a);
    await scenario.delete(a, idOfA, idOfA);
    await scenario.delete(a, idOfA, { name: 'b' });
    await scenario.delete({ name: 'a', idOf: 'a' }, { name: 'a', idOf: 'a' }, {}, {});
    await scenario.delete({ name: 'b' }, { idOf: 'b' }, { name: 'none' }, { idOf: 'none' });
    await scenario.delete(a, a, idOfA);
    await scenario.delete(a);
  },

  'configs of other nodes are accepted': async (scenario) => {
    await scenario.start(11);
    const configure = async (resourceName: string, name: string, value: string, validateOnly: boolean) => {
      const configs = [{ name, configOperation: 0, value }];
      const request = { resources: [{ resourceType: 4, resourceName, configs }], validateOnly };
      await scenario.ask(`configure broker ${resourceName}`, 44, 1, request);
    };
    for (const name of ['11', '99', '-1', 'x']) await configure(name, 'log.retention.ms', '5000', false);
    // This is more than double the controller's value, but only brokers use it.
    for (const name of ['', '11']) await configure(name, 'num.replica.fetchers', '8', true);
  },

  'changing min.insync.replicas clears the ELR': async (scenario) => {
    // Apache Kafka's controller fails to clear an index for these brokers, and mishandles them from then on.
    await scenario.start(21, 22);
    await scenario.createTopic('t', [[21, 22]], elrTopic);
    await scenario.heartbeat(22, { wantFence: true });
    const change = async (
      resourceType: number,
      resourceName: string,
      configOperation: number,
      value: string | null,
    ) => {
      const configs = [{ name: 'min.insync.replicas', configOperation, value }];
      const request = { resources: [{ resourceType, resourceName, configs }], validateOnly: false };
      await scenario.ask(`configure ${resourceType}:${resourceName}`, 44, 1, request);
    };
    await change(2, 't', 0, '3');
    // Clearing a non-empty ELR bumps the partition epoch.
    const t = { topic: 't', leaderEpoch: 0, isr: [21] };
    await scenario.alterPartition(21, [{ ...t, partitionEpoch: 1 }]);
    await scenario.alterPartition(21, [{ ...t, partitionEpoch: 2 }]);
    await change(2, 't', 1, null);
    await scenario.alterPartition(21, [{ ...t, partitionEpoch: 2 }]);
    await scenario.heartbeat(21, { wantFence: true });
    await change(4, '', 0, '2');
    await scenario.heartbeat(21);
    await change(4, '', 0, '1');
    // With the ELR cleared, there is no leader. The errors reveal the current epochs.
    await scenario.alterPartition(21, [{ ...t, leaderEpoch: 1, partitionEpoch: 4 }]);
    await scenario.alterPartition(21, [{ ...t, leaderEpoch: 1, partitionEpoch: 5 }]);
  },

  'features are supported by every node, or not at all': async (scenario) => {
    const update = async (feature: string, maxVersionLevel: number, upgradeType: number) => {
      const featureUpdates = [{ feature, maxVersionLevel, upgradeType }];
      const request = { timeoutMs: 10_000, featureUpdates, validateOnly: false };
      await scenario.ask(`update ${feature} to ${maxVersionLevel}`, 57, 2, request);
    };
    const withStreams = (maxSupportedVersion: number) => [
      ...supportedFeatures.filter(({ name }) => name !== 'streams.version'),
      { name: 'streams.version', minSupportedVersion: 0, maxSupportedVersion },
    ];
    await update('streams.version', 0, 2);
    await scenario.register(11, { features: withStreams(0) });
    await update('streams.version', 1, 1);
    await scenario.ask('unregister 11', 64, 0, { brokerId: 11 });
    await update('streams.version', 1, 1);
    await scenario.register(11, { features: withStreams(0) });
    await scenario.register(11, { features: supportedFeatures.slice(0, 3) });
    await update('streams.version', 0, 1);
    await update('streams.version', 0, 3);
    const controller = {
      controllerId: 12,
      incarnationId: uuidOf('controller', 12),
      zkMigrationReady: false,
      listeners: [{ name: 'CONTROLLER', host: '127.0.0.1', port: 9093, securityProtocol: 0 }],
      features: supportedFeatures.slice(0, 3),
    };
    await scenario.ask('register controller 12', 70, 0, controller);
    await update('streams.version', 1, 1);
    await scenario.ask('register controller 12', 70, 0, { ...controller, features: withStreams(0) });
    await update('streams.version', 1, 1);
    await scenario.ask('register controller 12', 70, 0, { ...controller, features: supportedFeatures });
    await update('streams.version', 1, 1);
  },
};
