/** `bin/kafka-groups.sh`: lists groups of all types. */
import type { ListedGroup } from '#engine/protocol/generated/list-groups-response.js';
import { CommandError } from '#features/common/command-error.ts';
import type { Command } from '../kit/command.ts';
import { commandConfig, requiredBootstrapServer, serversOf } from '../kit/connection-options.ts';
import { OptionError, type ParsedOptions, rejectConflictingOptions } from '../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../kit/option-program.ts';
import { connectTool } from '../kit/tool-connection.ts';
import { columnWidth, tableRow } from './consumer-groups/table.ts';

const program: OptionProgram = {
  summary: 'List the groups of a cluster, of all types.',
  options: [
    requiredBootstrapServer,
    commandConfig,
    { name: 'list', help: 'List the groups. Required.' },
    { name: 'group-type', value: 'type', help: 'Only groups of this type: classic, consumer, share or streams.' },
    { name: 'protocol', value: 'protocol', help: 'Only groups of this protocol, such as consumer or connect.' },
    { name: 'consumer', help: 'Only groups of consumers, whatever their type.' },
    { name: 'share', help: 'Only share groups.' },
    { name: 'streams', help: 'Only streams groups.' },
  ],
};

const types = ['Classic', 'Consumer', 'Share', 'Streams'] as const;

interface Group {
  readonly id: string;
  readonly type: string;
  readonly protocol: string;
}

export const run: Command = async (parameters, { stdout, stderr }) => {
  const parsed = parseOptionProgram(program, parameters);
  const isAsked = filterOf(parsed);
  await using client = await connectTool(serversOf(parsed), parsed.value('command-config'), { stderr });
  const groups = (await client.admin.listGroups()).visible.map(groupOf).filter(isAsked);
  const width = columnWidth(
    groups.map(({ id }) => id),
    20,
  );
  const widths = [width, width, width];
  const rows = groups.map(({ id, type, protocol }) => `${tableRow([id, type, protocol], widths)} `);
  stdout.write(`${[tableRow(['GROUP', 'TYPE', 'PROTOCOL'], widths), ...rows].join('\n')}\n`);
  return 0;
};

function groupOf({ groupId, groupType, protocolType }: ListedGroup): Group {
  return { id: groupId, type: typeOf(groupType || 'classic') ?? groupType, protocol: protocolType };
}

function typeOf(text: string): string | undefined {
  return types.find((type) => type.toLowerCase() === text.toLowerCase());
}

/** Throws OptionError and CommandError. */
function filterOf(parsed: ParsedOptions): (group: Group) => boolean {
  if (!parsed.has('bootstrap-server')) throw new OptionError('Missing required option(s) [bootstrap-server]');
  if (!parsed.has('list')) throw new OptionError('Command must include exactly one action: --list.');
  const asked = parsed.value('group-type');
  const type = asked === undefined ? null : typeOf(asked);
  if (type === undefined) throw new CommandError('--group-type must be a valid group type.');
  const filters = ['consumer', 'group-type', 'protocol', 'share', 'streams'];
  for (const name of ['consumer', 'share', 'streams']) {
    rejectConflictingOptions(
      parsed,
      name,
      filters.filter((other) => other !== name),
    );
  }
  const protocol = parsed.value('protocol');
  if (parsed.has('consumer')) {
    return (group) => group.type === 'Consumer' || group.protocol === 'consumer' || group.protocol === '';
  }
  if (parsed.has('share')) return (group) => group.type === 'Share';
  if (parsed.has('streams')) return (group) => group.type === 'Streams';
  return (group) => (type === null || group.type === type) && (protocol === undefined || group.protocol === protocol);
}
