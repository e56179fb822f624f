/** A node's `server.properties`, with docs/operations/production.md applied. */

import { posix } from 'node:path';
import { hostAndPort } from '#engine/base/host-address.ts';
import { parseProperties } from '#engine/metadata/config/properties.ts';
import { editProperties, propertyLines } from '#features/common/text/properties-text.ts';
import { unitMs } from '#features/common/text/units.ts';
import { clientMechanism, nodeFiles, nodeLoginKeys, portOffsets, superUsersIn, users } from './names.ts';
import { type ClusterPlan, controllersOf, isController, type PlannedNode } from './plan.ts';

type Section = readonly [comment: string, properties: Readonly<Record<string, string | number>>];

const scramKey = `${clientMechanism.toLowerCase()}.sasl.jaas.config`;
const scram = 'org.apache.kafka.common.security.scram.ScramLoginModule required;';
const consolePort = 8081;

export function addressOf({ port }: ClusterPlan, host: string, listener: keyof typeof portOffsets): string {
  return hostAndPort(host, port + portOffsets[listener]);
}

/** A new cluster stores these in its plan, so that an added node of an older cluster does not differ from the others. */
export const newClusterSettings = {
  'millrace.schema.subject.acls.enable': 'true',
};

export function bootstrapServers(plan: ClusterPlan): Record<string, string> {
  const addresses = controllersOf(plan).map(({ host }) => addressOf(plan, host, 'CONTROLLER'));
  return { 'controller.quorum.bootstrap.servers': addresses.join(',') };
}

/** The edits that add a node's listener for outside clients, if it has one, to the present listeners. */
export function externalListener(
  plan: ClusterPlan,
  { external }: PlannedNode,
  present: ReadonlyMap<string, string>,
): Record<string, string> {
  if (external === null) return {};
  const entries = {
    listeners: `EXTERNAL://${addressOf(plan, '', 'EXTERNAL')}`,
    'advertised.listeners': `EXTERNAL://${hostAndPort(external.host, external.port)}`,
    'listener.security.protocol.map': 'EXTERNAL:SASL_SSL',
  };
  const lists = Object.entries(entries).map(([key, entry]) => {
    const others =
      present
        .get(key)
        ?.split(',')
        .filter((each) => !/^\s*EXTERNAL:/i.test(each)) ?? [];
    return [key, [...others, entry].join(',')];
  });
  return { ...Object.fromEntries(lists), [`listener.name.external.${scramKey}`]: scram };
}

export function serverProperties(plan: ClusterPlan, node: PlannedNode): string {
  const { 'super.users': superUsers, ...overrides } = plan.overrides;
  const sections: Section[] = [
    quorum(plan, node),
    listeners(plan, node),
    ...security(plan, superUsers),
    ...storage(plan),
    [
      'The console, schema registry and REST proxy. Metrics stay on loopback until you set millrace.metrics.listener.',
      { 'millrace.http.listeners': `https://0.0.0.0:${consolePort}` },
    ],
    ['From --override.', overrides],
  ];
  const texts = sections.flatMap(([comment, properties]) => {
    const kept = Object.entries(properties).filter(
      ([key]) => properties === overrides || !Object.hasOwn(overrides, key),
    );
    return kept.length === 0 ? [] : [[`# ${comment}`, ...propertyLines(Object.fromEntries(kept))].join('\n')];
  });
  const text = `${texts.join('\n\n')}\n`;
  return editProperties(text, externalListener(plan, node, parseProperties(text)));
}

function quorum(plan: ClusterPlan, node: PlannedNode): Section {
  return [
    `Node ${node.id} of cluster ${plan.clusterId}, with a dynamic quorum. This file holds a password.`,
    {
      'node.id': node.id,
      'process.roles': node.roles.join(','),
      ...(node.rack !== null && { 'broker.rack': node.rack }),
      ...bootstrapServers(plan),
      ...(isController(node) && { 'controller.quorum.auto.join.enable': 'true' }),
    },
  ];
}

function listeners(plan: ClusterPlan, node: PlannedNode): Section {
  const names = isController(node) ? (['CLIENTS', 'CONTROLLER', 'NODES'] as const) : (['CLIENTS', 'NODES'] as const);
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

function security(
  { nodeUser, nodePassword, otherLogin, settings }: ClusterPlan,
  furtherSuperUsers: string | undefined,
): Section[] {
  const others = otherLogin === null ? [] : [otherLogin];
  const accepted = [{ user: nodeUser, password: nodePassword }, ...others].map(
    ({ user, password }) => `user_${user}="${password}"`,
  );
  const plain =
    'org.apache.kafka.common.security.plain.PlainLoginModule required ' +
    `username="${nodeUser}" password="${nodePassword}" ${accepted.join(' ')};`;
  // Without its own super users, the cluster could neither form a quorum nor be administered.
  const own = [nodeUser, users.admin, ...others.map(({ user }) => user)].map((name) => `User:${name}`);
  // The overrides of 0.7.0 include the nodes' first user, which may have been retired.
  const further = superUsersIn(furtherSuperUsers).filter((principal) => principal !== `User:${users.node}`);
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
        ...Object.fromEntries(nodeLoginKeys.map((key) => [key, plain])),
      },
    ],
    [
      'Other users can do only what their ACLs allow.',
      {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': [...new Set([...own, ...further])].join(';'),
        ...settings,
      },
    ],
  ];
}

function storage({ logDirs, retentionMs, replicationFactor: replicas }: ClusterPlan): Section[] {
  const hours = retentionMs / unitMs.h;
  const [unit, retention] = Number.isInteger(hours) ? ['hours', hours] : ['ms', retentionMs];
  const logs: Section = [
    'Set the retention to what the disks can hold, alike on all nodes and in the folders of `millrace init`.',
    { 'log.dirs': logDirs, [`log.retention.${unit}`]: retention, 'auto.create.topics.enable': 'false' },
  ];
  if (replicas < 3) return [logs];
  return [logs, ['A write with acks=all is on at least two of three replicas.', { 'min.insync.replicas': 2 }]];
}
