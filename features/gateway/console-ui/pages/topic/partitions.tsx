import { path } from '../../addresses.ts';
import { callApi, restRoot } from '../../api.ts';
import { WriteControls } from '../../caller.tsx';
import { useAction, useData } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { Card, Facts, Problem } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { count, size, tieredSize } from '../../texts.ts';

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

interface TopicDetails {
  readonly partitions: readonly Partition[];
  readonly tieredBytes?: number;
}

const loadTopic = (topic: string) => callApi<TopicDetails>(path`/console/api/topics/${topic}`);
export const loadPartitions = async (topic: string) => (await loadTopic(topic)).partitions;

/** Counts offsets, so compacted records and transaction markers are included. */
export function recordsIn(partitions: readonly Partition[]): number {
  return partitions.reduce((sum, { start, end }) => sum + (end ?? 0) - (start ?? 0), 0);
}

function sizesOf({ partitions, tieredBytes }: TopicDetails): Record<string, string> {
  const sum = (field: 'bytes' | 'tieredRecords'): number =>
    partitions.reduce((all, each) => all + (each[field] ?? 0), 0);
  const tiered = tieredSize(tieredBytes, sum('tieredRecords'));
  return {
    'Local size of leaders': size(partitions.some(({ bytes }) => bytes === null) ? null : sum('bytes')),
    ...(tiered !== '' && { 'Tiered size': tiered }),
  };
}

export function Partitions({ topic }: { readonly topic: string }) {
  const { value: details, problem, reload } = useData(() => loadTopic(topic), [topic], 5000);
  const value = details?.partitions;
  const [error, run, isBusy] = useAction();
  const more = onSubmit((form) =>
    run(async () => {
      await callApi((await restRoot()) + path`/topics/${topic}`, 'PATCH', {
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
            ...sizesOf(details!),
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
        <WriteControls needs="Alter">
          <form class="row" onSubmit={more}>
            <label>
              Total partitions
              <input name="count" type="number" min={(value?.length ?? 0) + 1} required />
            </label>
            <button type="submit" disabled={isBusy}>
              Add partitions
            </button>
            <a class="button" href={`#${path`/moves/${topic}`}`}>
              Reassign replicas
            </a>
          </form>
        </WriteControls>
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
