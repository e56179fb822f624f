/** What `millrace init` prints. */
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import type { Row } from '../context.ts';
import { shellWord } from '../shell-word.ts';
import type { InitFlags } from './flags.ts';
import { adminPath } from './folder-edits.ts';
import { adminFiles, adminFolder, defaults, folderOf } from './names.ts';
import { controllersOf } from './plan.ts';
import { addressOf } from './server-properties.ts';
import { unitNotes } from './unit-notes.ts';
import type { WrittenNodes } from './write-cluster.ts';

export function nodeRows({ plan, nodes }: WrittenNodes, { directory, remove }: InitFlags): Row[] {
  return nodes.map((node) => ({
    node: node.id,
    broker: addressOf(plan, node.host, 'CLIENTS'),
    roles: node.roles,
    folder: remove ? join(adminPath(directory, 'retired'), String(node.id)) : join(directory, folderOf(node.host)),
  }));
}

/** What would otherwise surprise the operator after the start. */
function notes({ plan, nodes, notes: own }: WrittenNodes): string[] {
  const controllers = controllersOf(plan);
  const cases: [applies: boolean, text: string][] = [
    [
      nodes.some(({ host }) => isIPv6(host)),
      'kafkajs and some releases of librdkafka need host names instead of IPv6 addresses.',
    ],
    [
      controllers.length === 2,
      'two controllers stop when either fails, so `millrace status --check` fails until --add gives them a third.',
    ],
    [controllers.length === 1 && plan.nodes.length > 1, `${controllers[0]?.host} remains the only controller.`],
  ];
  return [...own, ...cases.filter(([applies]) => applies).map(([, text]) => text)].map((text) => `Note: ${text}`);
}

export function nextSteps(written: WrittenNodes, flags: InitFlags): string[] {
  if (flags.remove) return [...notes(written), ...removalSteps(written)];
  if (!flags.update) return [...notes(written), ...startSteps(written, flags)];
  return flags.external === undefined
    ? ['Copy each node.pem to its host. The node loads it without a restart.']
    : ['Copy each node.pem and server.properties to its host, and run `millrace node restart --all`.'];
}

function removalSteps({ nodes }: WrittenNodes): string[] {
  return [
    'Only the folders have changed. Unless you have done so, decommission each node, and keep it from starting at boot:',
    ...nodes.map(
      ({ id }) =>
        `  millrace node drain ${id} --remove --stop-with 'ssh root@$NODE_HOST systemctl disable --now millrace'`,
    ),
  ];
}

const firstUseSteps = [
  '  millrace status --wait 60',
  'Create each topic before its first use, and give each application a user:',
  '  millrace topic create orders',
  '  millrace app add shop --produce orders --consume orders',
];

function startSteps({ plan, nodes }: WrittenNodes, { directory, add }: InitFlags): string[] {
  const [{ id, host }] = nodes;
  // A relative path must look neither like an option nor like a remote file.
  const local = (...names: string[]) => shellWord(join(directory, ...names).replace(/^(?=-|[^/]*:)/, './'));
  const target = `root@${isIPv6(host) ? `[${host}]` : host}:${join(plan.configDir, '/')}`;
  const usesUnit = plan.configDir === defaults.configDir;
  const how = usesUnit ? '--systemd' : shellWord(shellWord(plan.configDir));
  return [
    ...(usesUnit ? unitNotes(plan.logDirs.split(',').map((path) => path.trim())) : []),
    `Copy each folder to its host, and start its node. For ${host}:`,
    `  scp -p ${local(folderOf(host))}/* ${shellWord(target)}`,
    `  ssh root@${host} millrace node bootstrap ${how}`,
    add ? 'Then give it partitions:' : 'Nodes refuse clients until all controllers have started. Then:',
    `  . ${local(adminFolder, adminFiles.environment)}`,
    ...(add ? [`  millrace node add ${id}`] : firstUseSteps),
  ];
}
