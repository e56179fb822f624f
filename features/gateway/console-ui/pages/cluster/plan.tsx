import { Table } from '../../table.tsx';
import { bytes, count } from '../../texts.ts';

type Load = Readonly<Record<keyof typeof measures, number>>;

export interface Plan {
  readonly partitions: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly from: readonly number[];
    readonly replicas: readonly number[];
    readonly why: string;
  }[];
  /** The total number of reassignments; `partitions` may be truncated. */
  readonly count: number;
  readonly brokers: readonly { readonly id: number; readonly before: Load; readonly after: Load }[];
  readonly warnings: readonly string[];
  readonly summary: string;
  /** False if the traffic was not measured. */
  readonly isSampled: boolean;
  /** Some replicas cannot be moved off the draining broker. */
  readonly isStuck: boolean;
}

const rate = (value: number): string => `${bytes(value)}/s`;
const measures = {
  replicas: ['#Replicas', count],
  leaders: ['#Preferred leaders', count],
  disk: ['#Disk', bytes],
  bytesIn: ['#In', rate],
  bytesOut: ['#Out', rate],
} as const;

/** Each broker's load, now and after the plan. */
export function PlannedLoads({ plan: { brokers, warnings, summary, isSampled } }: { readonly plan: Plan }) {
  const shown = Object.entries(measures).filter(([, [, show]]) => isSampled || show !== rate);
  const cells = (before: Load, after: Load) =>
    shown.map(([measure, [, show]]) => {
      const [now, then] = [before, after].map((load) => show(load[measure as keyof Load]));
      return now === then ? (
        now
      ) : (
        <>
          <span class="soft">{now} →</span> <b>{then}</b>
        </>
      );
    });
  return (
    <>
      <p>{summary}</p>
      <Table
        heads={['Broker', ...shown.map(([, [head]]) => head)]}
        rows={brokers.map(({ id, before, after }) => [id, ...cells(before, after)])}
        empty=""
      />
      {warnings.length > 0 && <p class="notice">{warnings.join('\n')}</p>}
    </>
  );
}
