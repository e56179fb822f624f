import { path } from '../../addresses.ts';
import { callApi } from '../../api.ts';
import { Chart } from '../../chart.tsx';
import { useData } from '../../data.ts';
import { Card, Loading, OmittedNotice, Problem, Time } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { count } from '../../texts.ts';

type Values = readonly (number | null)[];

interface TopicTimeline {
  readonly atMs: readonly number[];
  readonly written: Values;
  readonly groups: readonly { readonly name: string; readonly behind: Values }[];
  readonly nodes: readonly { readonly node: number; readonly leads: Values }[];
  readonly changes: readonly {
    readonly atMs: number;
    readonly partition: number;
    readonly from: number;
    readonly to: number;
  }[];
  readonly deniedGroups: readonly string[];
  readonly rebalances: readonly { readonly atMs: number; readonly group: string; readonly reason: string }[];
}

/** A chart with more lines than this is unreadable. */
const maxLines = 8;
const maxEvents = 200;

/** The last hours of a topic on one time axis. */
export function Timeline({ topic }: { readonly topic: string }) {
  const load = () => callApi<TopicTimeline>(path`/console/api/topics/${topic}/history`);
  const { value, problem } = useData(load, [topic], 10_000);
  return (
    <>
      <Problem text={problem} />
      {value === undefined && problem === '' && <Loading />}
      {value !== undefined && value.atMs.length < 2 && (
        <Card>
          <p class="soft">No history yet. This server samples its topics every 30 seconds.</p>
        </Card>
      )}
      {value !== undefined && value.atMs.length >= 2 && <Charts topic={topic} timeline={value} />}
      <OmittedNotice reason="Groups that you are not authorized to describe are hidden" names={value?.deniedGroups} />
    </>
  );
}

const roundedCount = (value: number): string => count(Math.round(value));
const highest = (values: Values): number => values.reduce<number>((max, value) => Math.max(max, value ?? 0), 0);

function Charts({ topic, timeline }: { readonly topic: string; readonly timeline: TopicTimeline }) {
  const { atMs, written, groups, nodes } = timeline;
  const furthest = groups.toSorted((a, b) => highest(b.behind) - highest(a.behind)).slice(0, maxLines);
  const shared = { atMs, sync: topic };
  return (
    <>
      <Chart
        {...shared}
        title="Records produced per second"
        lines={[{ name: 'records', values: written }]}
        show={roundedCount}
      />
      {furthest.length > 0 && (
        <Chart
          {...shared}
          title={`Consumer lag${groups.length > maxLines ? `, top ${maxLines} groups` : ''}`}
          lines={furthest.map(({ name, behind }) => ({ name, values: behind }))}
          show={roundedCount}
        />
      )}
      <Chart
        {...shared}
        title="Leaders per broker"
        lines={nodes
          .slice(0, maxLines)
          .map(({ node, leads }) => ({ name: node < 0 ? 'no leader' : `node ${node}`, values: leads }))}
        show={roundedCount}
        isStepped
      />
      <Events timeline={timeline} />
      <p class="soft">This server keeps twelve hours of history in memory, until it restarts.</p>
    </>
  );
}

function Events({ timeline: { changes, rebalances } }: { readonly timeline: TopicTimeline }) {
  const nodeText = (node: number): string => (node < 0 ? 'no leader' : `node ${node}`);
  const events = [
    ...changes.map(({ atMs, partition, from, to }) => ({
      atMs,
      what: `Partition ${partition}`,
      text: `${nodeText(from)} → ${nodeText(to)}`,
    })),
    ...rebalances.map(({ atMs, group, reason }) => ({ atMs, what: `Group ${group} rebalanced`, text: reason })),
  ].toSorted((a, b) => b.atMs - a.atMs);
  return (
    <Card title="Events">
      <Table
        heads={['Time', 'Event', 'Details']}
        rows={events.slice(0, maxEvents).map(({ atMs, what, text }) => [<Time ms={atMs} />, what, text])}
        empty="No partition changed its leader, and no group rebalanced."
      />
    </Card>
  );
}
