import { useState } from 'preact/hooks';
import { path } from '../../addresses.ts';
import { confirmAction } from '../../agreement.tsx';
import { ask, restRoot } from '../../api.ts';
import { useAction } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { Card, Done, Problem } from '../../parts.tsx';
import { Place, placeOf } from '../../place.tsx';
import { Table } from '../../table.tsx';
import { count, countOf } from '../../texts.ts';
import { loadPartitions, recordsIn } from './partitions.tsx';
import { loadReaders } from './readers.tsx';

interface Planned {
  readonly partition: number;
  readonly from: number;
  /** The first offset to keep. */
  readonly to: number;
}

/** Irreversible actions: deleting old records, all records, or the topic. */
export function Deletion({ topic }: { readonly topic: string }) {
  const [problem, run, isBusy] = useAction();
  const [done, setDone] = useState('');
  const address = path`/console/api/topics/${topic}/deletion`;
  const deleteRecords = onSubmit((form) =>
    run(async () => {
      setDone('');
      const wanted = new URLSearchParams({ before: placeOf(form) });
      if (fieldOf(form, 'partition') !== '') wanted.set('partition', fieldOf(form, 'partition'));
      const plan = (await ask<readonly Planned[]>(`${address}?${wanted}`)).filter(({ from, to }) => to > from);
      if (plan.length === 0) throw new Error('There are no records before this point.');
      const all = plan.reduce((sum, { from, to }) => sum + to - from, 0);
      const isAgreed = await confirmAction({
        title: `Delete ${countOf(all, 'record')} of ${topic}?`,
        action: 'Delete them',
        children: (
          <Table
            heads={['Partition', '#From', '#To', '#Records']}
            rows={plan.map(({ partition, from, to }) => [partition, count(from), count(to - 1), count(to - from)])}
            empty=""
          />
        ),
      });
      if (!isAgreed) return;
      await ask(address, 'POST', { offsets: plan.map(({ partition, to }) => ({ partition, offset: to })) });
      setDone(`${countOf(all, 'record')} deleted.`);
    }),
  );
  const deleteTopic = () =>
    run(async () => {
      const [partitions, readers] = await Promise.all([loadPartitions(topic), loadReaders(topic)]);
      const isAgreed = await confirmAction({
        title: `Delete ${topic}?`,
        action: 'Delete the topic',
        children: (
          <p>
            {partitions.some(({ end }) => end === null) &&
              'Some partitions have no leader, so their records are not counted. '}
            Its {countOf(recordsIn(partitions), 'record')} in {countOf(partitions.length, 'partition')} will be deleted.{' '}
            {readers.length > 0 && `Groups that read it: ${readers.map(({ name }) => name).join(', ')}.`}
          </p>
        ),
      });
      if (!isAgreed) return;
      await ask((await restRoot()) + path`/topics/${topic}`, 'DELETE');
      location.hash = '#/topics';
    });
  return (
    <Card title="Delete">
      <Problem text={problem} />
      <Done text={done} />
      <form class="row" onSubmit={deleteRecords}>
        <Place label="Records before" kinds={['latest', 'offset', 'time']} />
        <label>
          Partition
          <input name="partition" type="number" min="0" placeholder="all" />
        </label>
        <button type="submit" class="danger" disabled={isBusy}>
          Delete records
        </button>
      </form>
      <button type="button" class="danger" disabled={isBusy} onClick={deleteTopic}>
        Delete this topic
      </button>
    </Card>
  );
}
