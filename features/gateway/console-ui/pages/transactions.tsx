import { useState } from 'preact/hooks';
import { confirmAction } from '../agreement.tsx';
import { callApi } from '../api.ts';
import { WriteControls } from '../caller.tsx';
import { useAction, useData } from '../data.ts';
import { fieldOf, onSubmit } from '../forms.ts';
import { useDenialsOn, useIsComplete } from '../page-access.tsx';
import { Card, Heading, Loaded, OmittedNotice, Problem, SuccessMessage, Tag, Time } from '../parts.tsx';
import { Table } from '../table.tsx';
import { count } from '../texts.ts';

interface Transaction {
  readonly id: string;
  readonly state: string;
  readonly coordinator: number;
  readonly startedAtMs: number;
  readonly timeoutMs: number;
  readonly partitions: readonly string[];
}

interface HangingTransaction {
  readonly topic: string;
  readonly partition: number;
  readonly producerId: string;
  readonly startOffset: number;
  readonly lastWriteMs: number;
}

interface Search {
  readonly minutes: string;
  readonly transactions: readonly HangingTransaction[];
  readonly undeterminedPartitions: readonly string[];
  readonly deniedTopics: readonly string[];
  readonly unavailablePartitions: readonly string[];
}

const address = '/console/api/transactions';

export function TransactionsPage() {
  return (
    <>
      <Heading title="Transactions">
        An open transaction holds back the <code>read_committed</code> consumers of its partitions.
      </Heading>
      <OpenTransactions />
      <HangingTransactions />
    </>
  );
}

function AbortButton({ isBusy, abort }: { readonly isBusy: boolean; readonly abort: () => unknown }) {
  return (
    <div class="actions">
      <button type="button" class="danger" disabled={isBusy} onClick={abort}>
        Abort
      </button>
    </div>
  );
}

function OpenTransactions() {
  const isComplete = useIsComplete();
  const data = useData(() => callApi<readonly Transaction[]>(address), [], 5000);
  const denialOn = useDenialsOn('transactionalId', data.value?.map(({ id }) => id) ?? [], 'Write');
  const [problem, run, isBusy] = useAction();
  const abort = ({ id, startedAtMs }: Transaction) =>
    run(async () => {
      const children = <p>Its records are discarded, and its producer is fenced and must be restarted.</p>;
      if (!(await confirmAction({ title: `Abort the transaction of ${id}?`, action: 'Abort it', children }))) return;
      await callApi(`${address}?${new URLSearchParams({ id, startedAtMs: String(startedAtMs) })}`, 'DELETE');
      data.reload();
    });
  const rowOf = (each: Transaction) => [
    <span class="name">{each.id}</span>,
    <>
      {each.state}{' '}
      {each.startedAtMs > 0 && Date.now() > each.startedAtMs + each.timeoutMs && <Tag kind="bad">timed out</Tag>}
    </>,
    each.coordinator,
    each.startedAtMs > 0 ? <Time ms={each.startedAtMs} /> : '',
    <span class="name">{each.partitions.join(', ')}</span>,
    each.state === 'Ongoing' && (
      <WriteControls denial={denialOn(each.id)}>
        <AbortButton isBusy={isBusy} abort={() => abort(each)} />
      </WriteControls>
    ),
  ];
  return (
    <Card title="Open transactions">
      <Problem text={problem} />
      <Loaded data={data}>
        {(all) => (
          <Table
            heads={['Transactional id', 'State', 'Coordinator', 'Since', 'Partitions', '']}
            rows={all.map(rowOf)}
            empty={isComplete ? 'No transaction is open.' : 'No open transaction is visible.'}
          />
        )}
      </Loaded>
    </Card>
  );
}

function confirmAbort({ topic, partition, startOffset }: HangingTransaction): Promise<boolean> {
  return confirmAction({
    title: `Abort the transaction at offset ${startOffset} of ${topic}-${partition}?`,
    action: 'Abort it',
    children: <p>Its records in this partition are discarded, and consumers continue after them.</p>,
  });
}

function HangingTransactions() {
  const [search, setSearch] = useState<Search>();
  const [done, setDone] = useState('');
  const [problem, run, isBusy] = useAction();
  const find = onSubmit((form) =>
    run(async () => {
      setDone('');
      setSearch(undefined);
      const query = { minutes: fieldOf(form, 'minutes'), topic: fieldOf(form, 'topic') };
      setSearch({
        ...(await callApi<Search>(`${address}/hanging?${new URLSearchParams(query)}`)),
        minutes: query.minutes,
      });
    }),
  );
  const abort = (chosen: HangingTransaction) =>
    run(async () => {
      if (!(await confirmAbort(chosen))) return;
      const { topic, partition, startOffset } = chosen;
      const query = { topic, partition: `${partition}`, startOffset: `${startOffset}`, minutes: search!.minutes };
      await callApi(`${address}/hanging?${new URLSearchParams(query)}`, 'DELETE');
      setSearch({ ...search!, transactions: search!.transactions.filter((each) => each !== chosen) });
      setDone(`The transaction in ${topic}-${partition} was aborted.`);
    });
  const rowOf = (each: HangingTransaction) => [
    <span class="name">{`${each.topic}-${each.partition}`}</span>,
    each.producerId,
    count(each.startOffset),
    <Time ms={each.lastWriteMs} />,
    <WriteControls needs="Alter">
      <AbortButton isBusy={isBusy} abort={() => abort(each)} />
    </WriteControls>,
  ];
  return (
    <Card title="Hanging transactions">
      <p class="soft">A transaction hangs if it is open in a partition and no coordinator will ever end it there.</p>
      <form class="row" onSubmit={find}>
        <label class="wide">
          Topic
          <input name="topic" placeholder="all" />
        </label>
        <label>
          Idle for at least (minutes)
          <input name="minutes" type="number" min="0" defaultValue="15" required />
        </label>
        <button type="submit" class="main" disabled={isBusy}>
          Find
        </button>
      </form>
      <Problem text={problem} />
      {done !== '' && <SuccessMessage text={done} />}
      {search !== undefined && (
        <Table
          heads={['Partition', 'Producer id', '#Start offset', 'Last write', '']}
          rows={search.transactions.map(rowOf)}
          empty="No hanging transaction was found."
        />
      )}
      <OmittedNotice
        reason="Idle transactions that may be live, because you cannot see all transactions"
        names={search?.undeterminedPartitions}
      />
      <OmittedNotice reason="Not searched, because you are not authorized to read them" names={search?.deniedTopics} />
      <OmittedNotice reason="Not searched, because they are offline" names={search?.unavailablePartitions} />
    </Card>
  );
}
