/** A node's `server.properties`, with docs/operations/production.md applied. */
import { posix } from 'node:path';
import { hostAndPort } from '#engine/base/host-address.ts';
import { propertyLines } from '#features/common/text/properties-text.ts';
import { clientMechanism, nodeFiles, superUsers, users } from './names.ts';
import type { ClusterPlan, PlannedNode } from './plan.ts';

type Section = readonly [comment: string, properties: Readonly<Record<string, string | number>>];

const portOffsets = { CLIENTS: 0, CONTROLLER: 1, NODES: 2 } as const;
const consolePort = 8081;

export function addressOf({ port }: ClusterPlan, host: string, listener: keyof typeof portOffsets): string {
  return hostAndPort(host, port + portOffsets[listener]);
}

export function controllersOf({ nodes, controllerCount }: ClusterPlan): PlannedNode[] {
  return nodes.slice(0, controllerCount);
}

export function isController(plan: ClusterPlan, node: PlannedNode): boolean {
  return controllersOf(plan).some(({ id }) => id === node.id);
}

export function serverProperties(plan: ClusterPlan, node: PlannedNode): string {
  const sections: Section[] = [
    quorum(plan, node),
    listeners(plan, node),
    ...security(plan),
    ...storage(plan),
    [
      'The console, schema registry and REST proxy. Metrics stay on loopback until you set millrace.metrics.listener.',
      { 'millrace.http.listeners': `https://0.0.0.0:${consolePort}` },
    ],
    ['From --override.', plan.overrides],
  ];
  const texts = sections.flatMap(([comment, properties]) => {
    const kept = Object.entries(properties).filter(
      ([key]) => properties === plan.overrides || !Object.hasOwn(plan.overrides, key),
    );
    return kept.length === 0 ? [] : [[`# ${comment}`, ...propertyLines(Object.fromEntries(kept))].join('\n')];
  });
  return `${texts.join('\n\n')}\n`;
}

function quorum(plan: ClusterPlan, node: PlannedNode): Section {
  const controllers = controllersOf(plan).map(({ host }) => addressOf(plan, host, 'CONTROLLER'));
  return [
    `Node ${node.id} of cluster ${plan.clusterId}, with a dynamic quorum. This file holds a password.`,
    {
      'node.id': node.id,
      'process.roles': isController(plan, node) ? 'broker,controller' : 'broker',
      ...(node.rack !== null && { 'broker.rack': node.rack }),
      'controller.quorum.bootstrap.servers': controllers.join(','),
      ...(isController(plan, node) && { 'controller.quorum.auto.join.enable': 'true' }),
    },
  ];
}

function listeners(plan: ClusterPlan, node: PlannedNode): Section {
  const names = isController(plan, node)
    ? (['CLIENTS', 'CONTROLLER', 'NODES'] as const)
    : (['CLIENTS', 'NODES'] as const);
  const at = (host: string): string => names.map((name) => `${name}://${addressOf(plan, host, name)}`).join(',');
  return [
    'Every listener has TLS and authentication. The node loads a renewed certificate without a restart.',
    {
      listeners: at(''),
      'advertised.listeners': at(node.host),
      'listener.security.protocol.map': 'CLIENTS:SASL_SSL,CONTROLLER:SASL_SSL,NODES:SASL_SSL',
      'controller.listener.names': 'CONTROLLER',
      'inter.broker.listener.name': 'NODES',
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': posix.join(plan.configDir, nodeFiles.keyStore),
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': posix.join(plan.configDir, nodeFiles.trustStore),
    },
  ];
}

function security({ nodePassword }: ClusterPlan): Section[] {
  const scramKey = `${clientMechanism.toLowerCase()}.sasl.jaas.config`;
  const scram = 'org.apache.kafka.common.security.scram.ScramLoginModule required;';
  const plain =
    'org.apache.kafka.common.security.plain.PlainLoginModule required ' +
    `username="${users.node}" password="${nodePassword}" user_${users.node}="${nodePassword}";`;
  return [
    [
      'Clients use SCRAM. Nodes use PLAIN, because SCRAM credentials are unavailable until there is a quorum.',
      {
        'sasl.enabled.mechanisms': clientMechanism,
        'listener.name.controller.sasl.enabled.mechanisms': `PLAIN,${clientMechanism}`,
        'listener.name.nodes.sasl.enabled.mechanisms': 'PLAIN',
        'sasl.mechanism.controller.protocol': 'PLAIN',
        'sasl.mechanism.inter.broker.protocol': 'PLAIN',
        [`listener.name.clients.${scramKey}`]: scram,
        [`listener.name.controller.${scramKey}`]: scram,
        'listener.name.controller.plain.sasl.jaas.config': plain,
        'listener.name.nodes.plain.sasl.jaas.config': plain,
      },
    ],
    [
      'Other users can do only what their ACLs allow.',
      {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': superUsers.join(';'),
      },
    ],
  ];
}

function storage({ logDirs, replicationFactor: replicas }: ClusterPlan): Section[] {
  const logs: Section = [
    'Set the retention to what the disks can hold.',
    { 'log.dirs': logDirs, 'log.retention.hours': 168, 'auto.create.topics.enable': 'false' },
  ];
  if (replicas >= 3) {
    const properties = { 'default.replication.factor': 3, 'min.insync.replicas': 2 };
    return [logs, ['A write with acks=all is on at least two of three replicas.', properties]];
  }
  return [
    logs,
    [
      'With fewer than three hosts, a write may be on one replica only, so it is fsynced before it is acknowledged.',
      {
        'log.flush.interval.messages': 1,
        'default.replication.factor': replicas,
        'min.insync.replicas': 1,
        'offsets.topic.replication.factor': replicas,
        'transaction.state.log.replication.factor': replicas,
        'transaction.state.log.min.isr': 1,
        'share.coordinator.state.topic.replication.factor': replicas,
        'share.coordinator.state.topic.min.isr': 1,
      },
    ],
  ];
}
