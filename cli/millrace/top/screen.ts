import { ageText } from '#features/common/text/age-text.ts';
import { cellText } from '../context.ts';
import type { Overview } from './overview.ts';

export interface ScreenLine {
  readonly text: string;
  readonly isHeading: boolean;
}

/** Figures come first and names last, so that a narrow terminal truncates only names. */
interface Table {
  readonly figures: readonly string[];
  readonly name: string;
  readonly rows: readonly (readonly string[])[];
}

const figureWidth = 10;

/** Renders the overview in at most `height` lines, with at most `maxRows` per table except the brokers table. */
export function screenOf(overview: Overview, maxRows: number, height: number, withShards = false): ScreenLine[] {
  const tables = tablesOf(overview);
  if (withShards) tables.splice(1, 0, shardTable(overview));
  const wanted = tables.map(({ rows }, at) => (at === 0 ? rows.length : Math.min(rows.length, maxRows)));
  const shown = allocateLines(height - 1 - 2 * tables.length, wanted);
  const sum = (key: 'bytesIn' | 'bytesOut'): string =>
    bytesText(overview.brokers.reduce((all, { load }) => all + (load?.[key] ?? 0), 0));
  const title = `${overview.time.slice(11, 19)} UTC   in ${sum('bytesIn')}/s   out ${sum('bytesOut')}/s`;
  const lines = tables.flatMap(({ figures, name, rows }, at) => {
    const count = shown[at]! < rows.length ? ` (${shown[at]} of ${rows.length})` : '';
    return [
      { text: '', isHeading: false },
      { text: rowText([...figures, `${name}${count}`]), isHeading: true },
      ...rows.slice(0, shown[at]).map((row) => ({ text: rowText(row), isHeading: false })),
    ];
  });
  return [{ text: `${title}   cluster ${cellText(overview.clusterId)}`, isHeading: false }, ...lines];
}

function tablesOf({ brokers, partitions, clients, groups }: Overview): Table[] {
  return [
    {
      figures: ['IN/S', 'OUT/S', 'REQUESTS/S', 'BUSY', 'CONNS'],
      name: 'BROKER',
      rows: brokers.map(({ node, address, load, problem }) => {
        if (load === null) return ['-', '-', '-', '-', '-', `${node} ${problem}`];
        const { bytesIn, bytesOut, requests, busy, connections } = load;
        const counts = [countText(requests), `${Math.round(100 * busy)}%`, countText(connections)];
        return [bytesText(bytesIn), bytesText(bytesOut), ...counts, `${node} ${address}`];
      }),
    },
    {
      figures: ['IN/S', 'OUT/S', 'BROKER'],
      name: 'PARTITION',
      rows: partitions.map(({ bytesIn, bytesOut, node, topic, partition }) => {
        return [bytesText(bytesIn), bytesText(bytesOut), String(node), `${topic}-${partition}`];
      }),
    },
    {
      figures: ['IN/S', 'OUT/S', 'REQUESTS/S'],
      name: 'CLIENT',
      rows: clients.map(({ bytesIn, bytesOut, requests, clientId, user, host }) => {
        const sender = ['', 'ANONYMOUS'].includes(user) ? host : `${user}@${host}`;
        return [bytesText(bytesIn), bytesText(bytesOut), countText(requests), `${clientId}  ${sender}`];
      }),
    },
    {
      figures: ['LAG', 'TIME LAG', 'MEMBERS'],
      name: 'GROUP',
      rows: groups.map(({ records, seconds, members, group, isShare }) => {
        return [countText(records), ageText(seconds), String(members ?? '-'), isShare ? `${group} (share)` : group];
      }),
    },
  ];
}

function shardTable({ brokers }: Overview): Table {
  const shards = brokers.flatMap(({ node, load }) => load?.shards.map((shard) => ({ ...shard, node })) ?? []);
  const handoffs = brokers.reduce((sum, { load }) => sum + (load?.handoffs ?? 0), 0);
  return {
    figures: ['REQUESTS/S', 'BUSY', 'CONNS', 'BROKER'],
    name: `SHARD, ${countText(handoffs)} handoffs`,
    rows: shards
      .sort((a, b) => b.busy - a.busy)
      .map(({ node, shard, requests, busy, connections }) => {
        return [countText(requests), `${Math.round(100 * busy)}%`, countText(connections), String(node), String(shard)];
      }),
  };
}

function rowText(cells: readonly string[]): string {
  const figures = cells.slice(0, -1).map((cell) => cell.padStart(figureWidth));
  return `${figures.join(' ')}  ${cellText(cells.at(-1))}`.trimEnd();
}

/** Allocates lines round-robin, so that a long table does not crowd out the others. */
function allocateLines(lines: number, wanted: readonly number[]): number[] {
  const given = wanted.map(() => 0);
  for (
    let left = Math.min(
        lines,
        wanted.reduce((a, b) => a + b),
      ),
      at = 0;
    left > 0;
    at = (at + 1) % given.length
  ) {
    if (given[at] === wanted[at]) continue;
    given[at]! += 1;
    left -= 1;
  }
  return given;
}

function scaled(value: number, units: readonly string[]): string {
  let [rest, at] = [value, 0];
  for (; rest >= 999.5 && at < units.length - 1; at++) rest /= 1000;
  return `${rest.toFixed(at > 0 && rest < 99.95 ? 1 : 0)}${units[at]}`;
}

const bytesText = (bytes: number): string => scaled(bytes, [' B', ' kB', ' MB', ' GB', ' TB']);
const countText = (count: number): string => scaled(count, ['', ' k', ' M', ' G', ' T']);
