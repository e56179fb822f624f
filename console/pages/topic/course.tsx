import { path } from '../../addresses.ts';
import { ask } from '../../api.ts';
import { Chart } from '../../chart.tsx';
import { useData } from '../../data.ts';
import { Card, LeftOut, Loading, Problem, Time } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { count } from '../../texts.ts';

type Values = readonly (number | null)[];

interface TopicCourse {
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

/** More lines cannot be told apart. */
const mostLines = 8;
const mostEvents = 200;

/** The last hours of a topic on one time axis. */
export function Course({ topic }: { readonly topic: string }) {
  const load = () => ask<TopicCourse>(path`/console/api/topics/${topic}/history`);
  const { value, problem } = useData(load, [topic], 10_000);
  return (
    <>
      <Problem text={problem} />
      {value === undefined && problem === '' && <Loading />}
      {value !== undefined && value.atMs.length < 2 && (
        <Card>
          <p class="soft">Nothing yet: this server looks at its topics every half minute, since it started.</p>
        </Card>
      )}
      {value !== undefined && value.atMs.length >= 2 && <Charts topic={topic} course={value} />}
      <LeftOut reason="Groups that you may not describe are left out" names={value?.deniedGroups} />
    </>
  );
}

const whole = (value: number): string => count(Math.round(value));
const highest = (values: Values): number => values.reduce<number>((most, value) => Math.max(most, value ?? 0), 0);

function Charts({ topic, course }: { readonly topic: string; readonly course: TopicCourse }) {
  const { atMs, written, groups, nodes } = course;
  const furthest = groups.toSorted((a, b) => highest(b.behind) - highest(a.behind)).slice(0, mostLines);
  const shared = { atMs, sync: topic };
  return (
    <>
      <Chart
        {...shared}
        title="Records written per second"
        lines={[{ name: 'records', values: written }]}
        show={whole}
      />
      {furthest.length > 0 && (
        <Chart
          {...shared}
          title={`Records behind${groups.length > mostLines ? `, of the ${mostLines} groups furthest behind` : ''}`}
          lines={furthest.map(({ name, behind }) => ({ name, values: behind }))}
          show={whole}
        />
      )}
      <Chart
        {...shared}
        title="Partitions that each node leads"
        lines={nodes
          .slice(0, mostLines)
          .map(({ node, leads }) => ({ name: node < 0 ? 'no leader' : `node ${node}`, values: leads }))}
        show={whole}
        isStepped
      />
      <Events course={course} />
      <p class="soft">This server keeps the last twelve hours in its memory, and forgets them when it stops.</p>
    </>
  );
}

function Events({ course: { changes, rebalances } }: { readonly course: TopicCourse }) {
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
    <Card title="What happened">
      <Table
        heads={['Time', 'What', 'Why or how']}
        rows={events.slice(0, mostEvents).map(({ atMs, what, text }) => [<Time ms={atMs} />, what, text])}
        empty="No partition changed its leader, and no group rebalanced."
      />
    </Card>
  );
}
