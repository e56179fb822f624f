import type { Client } from '#client/client.ts';
import { type Option, OptionError, type ParsedOptions } from '../../kit/option-parser.ts';
import { columnWidth, tableRow } from './table.ts';

interface ListedGroup {
  readonly group: string;
  readonly type: string;
  readonly state: string;
}

const types = ['Consumer', 'Classic'] as const;
const states = [
  'Empty',
  'Dead',
  'Stable',
  'CompletingRebalance',
  'PreparingRebalance',
  'Assigning',
  'Reconciling',
] as const;

/** Lists the consumer groups of both protocols. */
export async function consumerGroups(client: Client): Promise<ListedGroup[]> {
  return (await client.admin.listGroups()).visible.flatMap(({ groupId, groupType, groupState, protocolType }) => {
    // Brokers before Kafka 3.8 have only one group type and do not report it.
    const type = types.find((each) => each.toLowerCase() === (groupType || 'classic').toLowerCase());
    if (type === undefined || (type === 'Classic' && protocolType !== '' && protocolType !== 'consumer')) return [];
    return [{ group: groupId, type, state: groupState }];
  });
}

/** Throws OptionError for unknown states and types. */
export async function listGroups(client: Client, parsed: ParsedOptions, say: (line: string) => void): Promise<void> {
  const ofTypes = filterOf(parsed, 'type', types, 'types');
  const inStates = filterOf(parsed, 'state', states, 'state');
  const groups = (await consumerGroups(client)).filter(({ type, state }) => ofTypes(type) && inStates(state));
  const columns = [
    { key: 'group', width: columnWidth(groups.map(({ group }) => group)) + 10 } as const,
    ...(parsed.has('type') ? [{ key: 'type', width: 20 } as const] : []),
    ...(parsed.has('state') ? [{ key: 'state', width: 20 } as const] : []),
  ];
  if (columns.length === 1) {
    for (const { group } of groups) say(group);
    return;
  }
  const widths = columns.map(({ width }) => width);
  say(
    tableRow(
      columns.map(({ key }) => key.toUpperCase()),
      widths,
    ),
  );
  for (const group of groups)
    say(
      tableRow(
        columns.map(({ key }) => group[key]),
        widths,
      ),
    );
}

function filterOf(
  parsed: ParsedOptions,
  option: Option['name'],
  known: readonly string[],
  label: string,
): (value: string) => boolean {
  const text = parsed.value(option);
  if (text === undefined) return () => true;
  const asked = text.split(',').map((each) => each.trim().toLowerCase());
  const chosen = known.filter((each) => asked.includes(each.toLowerCase()));
  if (asked.some((each) => !known.some((name) => name.toLowerCase() === each))) {
    throw new OptionError(
      `Invalid ${label} list '${text}'. Valid ${label === 'state' ? 'states' : label} are: ${known.join(', ')}`,
    );
  }
  return (value) => chosen.includes(value);
}
