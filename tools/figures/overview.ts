/** The generated parts of docs/reference/performance.md. */
import { show, unitOf } from '../../bench/figures.ts';
import { type Comparison, comparisonOf, leadOver, type OverviewRow, overviewRows } from './overview-rows.ts';
import { machineOf, newestRuns, type Run } from './runs.ts';

/** Runs of the same load differ by about so much, so a smaller lead is none. */
const leastLead = 1.2;

export function comparisonsOf(runs: readonly Run[]): Comparison[] {
  const newest = newestRuns(runs);
  return overviewRows.flatMap((row) => comparisonOf(row, newest) ?? []);
}

const times = (ratio: number): string => `${Number(ratio.toPrecision(2))}×`;

/** Where Apache Kafka is as good or better. A cold figure counts too, because coldness only flatters Millrace. */
export function renderWeakSpots(runs: readonly Run[]): string {
  const withPeer = comparisonsOf(runs).filter(({ row }) => row.against === undefined);
  const named = (from: number, below: number): string[] =>
    withPeer.flatMap(({ row, fair, cold }) => {
      const ratio = Number((fair ?? cold!).toPrecision(2));
      const lead = leadOver(row, ratio);
      return lead > from && lead <= below ? [`${row.label} (${times(ratio)}${fair === null ? ', cold' : ''})`] : [];
    });
  const [better, alike] = [named(0, 1), named(1, leastLead)];
  const lines = [
    ...(better.length === 0 ? [] : [`**Apache Kafka is as good or better** in: ${better.join('; ')}.`]),
    ...(alike.length === 0 ? [] : [`**Apache Kafka is about as good** (within a fifth) in: ${alike.join('; ')}.`]),
  ];
  return lines.join(' ') || 'Millrace leads by more than a fifth in each figure of the table below.';
}

export function renderOverview(runs: readonly Run[]): string {
  const newest = newestRuns(runs);
  const lines = overviewRows.map((row) => {
    const found = comparisonOf(row, newest);
    const cells = found === null ? ['', '', 'not measured', ''] : cellsOf(found);
    return `| ${[`${row.label}, ${unitOf(row.figure)}`, ...cells, aimOf(row, found?.fair ?? null), nameOf(row)].join(' | ')} |`;
  });
  return [
    '| figure | Millrace | the other | ratio | cold | aim | NAME |',
    '| --- | ---: | ---: | ---: | ---: | --- | --- |',
    ...lines,
  ].join('\n');
}

function ratioText({ against }: OverviewRow, ratio: number): string {
  return against === undefined ? times(ratio) : `${Math.round(100 * ratio)} %`;
}

function cellsOf({ row, run, ours, other, fair, cold }: Comparison): string[] {
  const mark = (run.doubts ?? []).length > 0 ? ' †' : '';
  const ratio = fair === null ? 'only cold' : `**${ratioText(row, fair)}**`;
  return [show(ours), show(other), `${ratio}${mark}`, cold === null ? '' : times(cold)];
}

function aimOf(row: OverviewRow, fair: number | null): string {
  if (row.aim === undefined) return '';
  const verdict = fair === null ? '' : leadOver(row, fair, row.aim) >= 1 ? ', met' : ', missed';
  return `${ratioText(row, row.aim)}${verdict}`;
}

/** What `npm run bench -- figures` takes to measure it. */
export function nameOf({ workload }: OverviewRow): string {
  if (workload.startsWith('openmessaging')) return '';
  const name = workload.replace(' sink=stores', '');
  return name.includes(' ') ? `\`"${name}"\`` : `\`${name}\``;
}

/** A line for each machine, and the doubts. */
export function renderProvenance(runs: readonly Run[]): string {
  const used = [...new Set(comparisonsOf(runs).map(({ run }) => run))];
  const machines = [...Map.groupBy(used, machineOf)].map(([machine, own]) => {
    const days = [...new Set(own.map(({ at }) => at.slice(0, 10)))].sort();
    const when = days.length === 1 ? days[0] : `${days[0]} to ${days.at(-1)}`;
    const commits = new Set(own.map(({ commit, dirty }) => `${commit.slice(0, 8)}${dirty ? ' with changes' : ''}`));
    const which = own.length === used.length ? '' : `: ${own.map(({ workload }) => workload).join(', ')}`;
    return `- ${machine}; ${when}; at ${[...commits].join(', ')}${which}.`;
  });
  const doubts = used.flatMap(({ workload, doubts = [] }) =>
    doubts.length === 0 ? [] : [`${workload}: ${doubts.join('; ')}.`],
  );
  return [...machines, ...(doubts.length === 0 ? [] : [`- † ${doubts.join(' ')}`])].join('\n');
}
