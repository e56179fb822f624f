import { path } from '../../addresses.ts';
import { ask, restRoot } from '../../api.ts';
import { Changes } from '../../caller.tsx';
import { useAction, useData } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { Card, Facts, Problem } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { count, size } from '../../texts.ts';

export interface Partition {
  readonly partition: number;
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
  readonly eligibleLeaders: readonly number[] | null;
  readonly start: number | null;
  readonly end: number | null;
  readonly bytes: number | null;
  readonly tieredRecords?: number;
}

export const loadPartitions = async (topic: string): Promise<readonly Partition[]> =>
  (await ask<{ partitions: readonly Partition[] }>(path`/console/api/topics/${topic}`)).partitions;

/** Deleted records and markers of transactions within a partition count, too. */
export function recordsIn(partitions: readonly Partition[]): number {
  return partitions.reduce((sum, { start, end }) => sum + (end ?? 0) - (start ?? 0), 0);
}

function sizeOf(partitions: readonly Partition[]): string {
  const sum = (field: 'bytes' | 'tieredRecords'): number =>
    partitions.reduce((all, each) => all + (each[field] ?? 0), 0);
  return size(partitions.some(({ bytes }) => bytes === null) ? null : sum('bytes'), sum('tieredRecords'));
}

export function Partitions({ topic }: { readonly topic: string }) {
  const { value, problem, reload } = useData(() => loadPartitions(topic), [topic], 5000);
  const [error, run, isBusy] = useAction();
  const more = onSubmit((form) =>
    run(async () => {
      await ask((await restRoot()) + path`/topics/${topic}`, 'PATCH', {
        partitions_count: Number(fieldOf(form, 'count')),
      });
      form.reset();
      reload();
    }),
  );
  return (
    <>
      <Problem text={problem || error} />
      {value !== undefined && (
        <Facts
          facts={{
            Records: value.some(({ end }) => end === null) ? '?' : count(recordsIn(value)),
            Size: sizeOf(value),
            Partitions: count(value.length),
          }}
        />
      )}
      <Card>
        <Table
          heads={['Partition', 'Leader', 'Replicas', 'ISR', 'Eligible leaders', '#Records', '#First', '#End', '#Size']}
          rows={value?.map((each) => rowOf(each))}
          empty=""
        />
        <Changes>
          <form class="row" onSubmit={more}>
            <label>
              Total partitions
              <input name="count" type="number" min={(value?.length ?? 0) + 1} required />
            </label>
            <button type="submit" disabled={isBusy}>
              Add partitions
            </button>
          </form>
        </Changes>
      </Card>
    </>
  );
}

function rowOf({
  partition,
  leader,
  replicas,
  inSyncReplicas,
  eligibleLeaders,
  start,
  end,
  bytes,
  tieredRecords,
}: Partition) {
  return [
    partition,
    leader < 0 ? <span class="bad">none</span> : leader,
    replicas.join(', '),
    <span class={inSyncReplicas.length < replicas.length ? 'bad' : ''}>{inSyncReplicas.join(', ')}</span>,
    (eligibleLeaders ?? []).join(', '),
    start === null || end === null ? '' : count(end - start),
    start === null ? '' : count(start),
    end === null ? '' : count(end),
    size(bytes, tieredRecords),
  ];
}
