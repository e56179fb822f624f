import { useState } from 'preact/hooks';
import { ask, restRoot } from '../api.ts';
import { Changes } from '../caller.tsx';
import { useAction, useData } from '../data.ts';
import { fieldOf, onSubmit } from '../forms.ts';
import { Card, NameLink, Problem } from '../parts.tsx';
import { type Column, List } from '../table.tsx';
import { count, size } from '../texts.ts';

interface Topic {
  readonly name: string;
  readonly isInternal: boolean;
  readonly partitions: number;
  readonly replicas: number;
  readonly outOfSync: number;
  readonly leaderless: number;
}

interface Contents {
  readonly records: number | null;
  readonly bytes: number | null;
  readonly tieredRecords?: number;
}

export function TopicsPage() {
  const { value, problem, reload } = useData(() => ask<readonly Topic[]>('/console/api/topics?sizes=false'), []);
  // It takes longer, so the names are shown first.
  const contents = useData(
    async () => value && new Map(Object.entries(await ask<Record<string, Contents>>('/console/api/topic-contents'))),
    [value],
  );
  const [withInternal, setWithInternal] = useState(false);
  return (
    <>
      <h2>Topics</h2>
      <Problem text={problem || contents.problem} />
      <Card>
        <List
          columns={columnsWith(contents.value)}
          rows={value?.filter(({ isInternal }) => withInternal || !isInternal)}
          textOf={({ name }) => name}
          empty="No topics yet."
        >
          <label class="check">
            <input
              type="checkbox"
              checked={withInternal}
              onChange={({ currentTarget }) => setWithInternal(currentTarget.checked)}
            />
            Show internal topics
          </label>
        </List>
      </Card>
      <Changes>
        <NewTopic created={reload} />
      </Changes>
    </>
  );
}

function columnsWith(contents: ReadonlyMap<string, Contents> | undefined): Column<Topic>[] {
  const recordsOf = ({ name }: Topic): number => contents?.get(name)?.records ?? -1;
  const bytesOf = ({ name }: Topic): number => contents?.get(name)?.bytes ?? -1;
  const known = (value: number, show: (value: number) => string) =>
    value < 0 ? <span class="soft">{contents === undefined ? '…' : '?'}</span> : show(value);
  const sizeOf = ({ name }: Topic) => {
    const own = contents?.get(name);
    return own === undefined ? known(-1, count) : size(own.bytes, own.tieredRecords);
  };
  return [
    {
      head: 'Topic',
      cell: ({ name }) => <NameLink page="topics" name={name} />,
      by: ({ name }) => name,
    },
    { head: 'Records', cell: (topic) => known(recordsOf(topic), count), by: recordsOf },
    { head: 'Size', cell: sizeOf, by: bytesOf },
    { head: 'Partitions', cell: ({ partitions }) => count(partitions), by: ({ partitions }) => partitions },
    { head: 'Replicas', cell: ({ replicas }) => replicas, by: ({ replicas }) => replicas },
    {
      head: 'State',
      cell: stateOf,
      by: ({ leaderless, outOfSync }) => `${leaderless > 0 ? 0 : outOfSync > 0 ? 1 : 2}`,
    },
  ];
}

function stateOf({ leaderless, outOfSync }: Topic) {
  if (leaderless > 0) return <span class="bad">{leaderless} offline</span>;
  return outOfSync > 0 ? <span class="bad">{outOfSync} under-replicated</span> : <span class="good">healthy</span>;
}

function NewTopic({ created }: { readonly created: () => void }) {
  const [problem, run, isBusy] = useAction();
  const submit = onSubmit((form) =>
    run(async () => {
      const number = (name: string): number | undefined =>
        fieldOf(form, name) === '' ? undefined : Number(fieldOf(form, name));
      const body = {
        topic_name: fieldOf(form, 'name'),
        partitions_count: number('partitions'),
        replication_factor: number('replicas'),
      };
      await ask(`${await restRoot()}/topics`, 'POST', body);
      form.reset();
      created();
    }),
  );
  return (
    <Card title="New topic">
      <Problem text={problem} />
      <form class="row" onSubmit={submit}>
        <label class="wide">
          Name
          <input name="name" required />
        </label>
        <label>
          Partitions
          <input name="partitions" type="number" min="1" placeholder="default" />
        </label>
        <label>
          Replicas
          <input name="replicas" type="number" min="1" placeholder="default" />
        </label>
        <button type="submit" class="main" disabled={isBusy}>
          Create
        </button>
      </form>
    </Card>
  );
}
