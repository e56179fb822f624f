/** What `millrace init` prints. */
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import type { Row } from '../context.ts';
import { shellWord } from '../shell-word.ts';
import type { InitFlags } from './flags.ts';
import { adminFiles, adminFolder, defaults, folderOf } from './names.ts';
import { addressOf, isController } from './server-properties.ts';
import type { WrittenNodes } from './write-cluster.ts';

export function nodeRows({ plan, nodes }: WrittenNodes, directory: string): Row[] {
  return nodes.map((node) => ({
    node: node.id,
    broker: addressOf(plan, node.host, 'CLIENTS'),
    roles: isController(plan, node) ? ['broker', 'controller'] : ['broker'],
    folder: join(directory, folderOf(node.host)),
  }));
}

export function nextSteps({ plan, nodes }: WrittenNodes, { directory, add }: InitFlags): string[] {
  const [{ id, host }] = nodes;
  // A relative path must look neither like an option nor like a remote file.
  const local = (...names: string[]) => shellWord(join(directory, ...names).replace(/^(?=-|[^/]*:)/, './'));
  const target = `root@${isIPv6(host) ? `[${host}]` : host}:${join(plan.configDir, '/')}`;
  const how = plan.configDir === defaults.configDir ? '--systemd' : shellWord(shellWord(plan.configDir));
  const note = 'Note: kafkajs and some releases of librdkafka need host names instead of IPv6 addresses.';
  return [
    ...(nodes.some((node) => isIPv6(node.host)) ? [note] : []),
    `Copy each folder to its host, and start its node. For ${host}:`,
    `  scp -p ${local(folderOf(host))}/* ${shellWord(target)}`,
    `  ssh root@${host} millrace node bootstrap ${how}`,
    add ? 'Then give it partitions:' : 'Once all have started:',
    `  . ${local(adminFolder, adminFiles.environment)}`,
    add ? `  millrace node add ${id}` : '  millrace status',
  ];
}
