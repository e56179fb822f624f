import { useEffect, useState } from 'preact/hooks';
import { callApi, restRoot } from '../api.ts';
import { WriteControls } from '../caller.tsx';
import { useAction, useData } from '../data.ts';
import { fieldOf, onSubmit } from '../forms.ts';
import { useDenialsOn, useIsComplete } from '../page-access.tsx';
import { Card, NameLink, Problem, Tag } from '../parts.tsx';
import { type Column, List } from '../table.tsx';
import { bytes, count, tieredSize } from '../texts.ts';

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
  readonly tieredBytes?: number;
}

export function TopicsPage() {
  const isComplete = useIsComplete();
  const { value, problem, reload } = useData(() => callApi<readonly Topic[]>('/console/api/topics?sizes=false'), []);
  // Topic contents load more slowly, so the names are shown first.
  const contents = useData(
    async () =>
      value && new Map(Object.entries(await callApi<Record<string, Contents>>('/console/api/topic-contents'))),
    [value],
  );
  const [withInternal, setWithInternal] = useState(false);
  const columns = columnsWith(contents.value);
  const lacksTieredBytes = [...(contents.value?.values() ?? [])].some(
    (each) => each.tieredRecords && !each.tieredBytes,
  );
  return (
    <>
      <h2>Topics</h2>
      <Problem text={problem || contents.problem} />
      <Card>
        <List
          columns={columns}
          rows={value?.filter(({ isInternal }) => !isInternal)}
          textOf={({ name }) => name}
          empty={isComplete ? 'No topics yet.' : 'No topics are visible.'}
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
        {lacksTieredBytes && (
          <p class="soft">
            Tiered bytes need Millrace brokers and Describe on the cluster, so remote records are counted instead.
          </p>
        )}
      </Card>
      {withInternal && (
        <Card title="Internal topics">
          <p class="soft">
            The cluster keeps its own state in these topics. The console neither writes to them nor deletes them.
          </p>
          <List
            columns={columns}
            rows={value?.filter(({ isInternal }) => isInternal)}
            textOf={({ name }) => name}
            searchLabel="Find an internal topic"
            empty="No internal topics are visible."
          />
        </Card>
      )}
      <WriteControls>
        <NewTopic created={reload} />
      </WriteControls>
    </>
  );
}

function columnsWith(contents: ReadonlyMap<string, Contents> | undefined): Column<Topic>[] {
  const recordsOf = ({ name }: Topic): number => contents?.get(name)?.records ?? -1;
  const bytesOf = ({ name }: Topic): number => contents?.get(name)?.bytes ?? -1;
  const known = (value: number, show: (value: number) => string) =>
    value < 0 ? <span class="soft">{contents === undefined ? '…' : '?'}</span> : show(value);
  const hasTier = [...(contents?.values() ?? [])].some((each) => each.tieredBytes ?? each.tieredRecords);
  const tiered: Column<Topic> = {
    head: 'Tiered size',
    cell: ({ name }) => tieredSize(contents?.get(name)?.tieredBytes, contents?.get(name)?.tieredRecords),
    by: ({ name }) => contents?.get(name)?.tieredBytes ?? contents?.get(name)?.tieredRecords ?? 0,
  };
  return [
    {
      head: 'Topic',
      cell: ({ name }) => <NameLink page="topics" name={name} />,
      by: ({ name }) => name,
    },
    { head: 'Records', cell: (topic) => known(recordsOf(topic), count), by: recordsOf },
    { head: 'Local size', cell: (topic) => known(bytesOf(topic), bytes), by: bytesOf },
    ...(hasTier ? [tiered] : []),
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
  if (leaderless > 0) return <Tag kind="bad">{leaderless} offline</Tag>;
  return outOfSync > 0 ? <Tag kind="warn">{outOfSync} under-replicated</Tag> : <Tag kind="good">healthy</Tag>;
}

/** ACLs may allow only some names, so the name is checked when the user has stopped typing for this long. */
const typingPauseMs = 500;

function NewTopic({ created }: { readonly created: () => void }) {
  const [problem, run, isBusy] = useAction();
  const [typedName, setTypedName] = useState('');
  const [checkedName, setCheckedName] = useState('');
  useEffect(() => {
    const timer = setTimeout(() => setCheckedName(typedName), typingPauseMs);
    return () => clearTimeout(timer);
  }, [typedName]);
  const denialOn = useDenialsOn('newTopic', [checkedName], 'Create');
  const submit = onSubmit((form) =>
    run(async () => {
      const number = (name: string): number | undefined =>
        fieldOf(form, name) === '' ? undefined : Number(fieldOf(form, name));
      const body = {
        topic_name: fieldOf(form, 'name'),
        partitions_count: number('partitions'),
        replication_factor: number('replicas'),
      };
      await callApi(`${await restRoot()}/topics`, 'POST', body);
      form.reset();
      setTypedName('');
      created();
    }),
  );
  return (
    <Card title="New topic">
      <Problem text={problem} />
      <form class="row" onSubmit={submit}>
        <label class="wide">
          Name
          <input name="name" required onInput={({ currentTarget }) => setTypedName(currentTarget.value.trim())} />
        </label>
        <label>
          Partitions
          <input name="partitions" type="number" min="1" placeholder="default" />
        </label>
        <label>
          Replicas
          <input name="replicas" type="number" min="1" placeholder="default" />
        </label>
        <WriteControls denial={denialOn(typedName)}>
          <button type="submit" class="main" disabled={isBusy}>
            Create
          </button>
        </WriteControls>
      </form>
    </Card>
  );
}
