import { path } from '../../addresses.ts';
import { confirmAction } from '../../agreement.tsx';
import { callApi } from '../../api.ts';
import { WriteControls } from '../../caller.tsx';
import { useAction, useData } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { Bar, Card, Heading, Loaded, Problem } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { bytes, count } from '../../texts.ts';
import { loadPartitions, type Partition } from '../topic/partitions.tsx';
import { MoveFields, moveFlags, type Operation, WithOperation } from './operation.tsx';

interface Reassignment {
  readonly topic: string;
  readonly partition: number;
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  readonly bytes: number;
  readonly copied: readonly { readonly broker: number; readonly share: number }[];
}

const address = '/console/api/reassignments';
const maxInDialog = 20;

/** `topic` is the one whose replicas are being chosen, or empty. */
export function ReassignmentsPage({ topic }: { readonly topic: string }) {
  return (
    <>
      <Heading title="Reassignments">
        Moves replicas between brokers. To let Millrace choose them, use <a href="#/balance">Balance</a>.
      </Heading>
      <WithOperation>
        {(operation) => (
          <>
            <OngoingReassignments operation={operation} />
            <WriteControls needs="Alter">
              <Card title="New reassignment">
                <form
                  class="row"
                  onSubmit={onSubmit((form) => location.assign(`#${path`/moves/${fieldOf(form, 'topic')}`}`))}
                >
                  <label class="wide">
                    Topic
                    <input name="topic" defaultValue={topic} required />
                  </label>
                  <button type="submit">Show its partitions</button>
                </form>
                {topic !== '' && <NewReplicas topic={topic} operation={operation} />}
              </Card>
            </WriteControls>
          </>
        )}
      </WithOperation>
    </>
  );
}

function OngoingReassignments({ operation }: { readonly operation: Operation }) {
  const data = useData(() => callApi<readonly Reassignment[]>(address), [operation.stage], 2000);
  const [problem, run, isBusy] = useAction();
  const cancel = ({ topic, partition }: Reassignment) =>
    run(async () => {
      const children = (
        <p>
          The partition keeps its old replicas, and the new ones are deleted. A throttle that{' '}
          <code>kafka-reassign-partitions.sh</code> has set stays until you run that with <code>--verify</code>.
        </p>
      );
      if (
        await confirmAction({
          title: `Cancel the reassignment of ${topic}-${partition}?`,
          action: 'Revert it',
          children,
        })
      )
        await operation.start(`${address}?${new URLSearchParams({ topic, partition: String(partition) })}`, 'DELETE');
    });
  const rowOf = (each: Reassignment) => [
    <span class="name">{`${each.topic}-${each.partition}`}</span>,
    each.adding.join(', '),
    each.removing.join(', '),
    bytes(each.bytes),
    each.adding.map((id) => {
      const share = each.copied.find(({ broker }) => broker === id)?.share;
      return (
        <div key={id}>
          {share === undefined ? (
            `broker ${id} reports no replica yet`
          ) : (
            <Bar share={share} label={`Replicated to broker ${id}`} />
          )}
        </div>
      );
    }),
    <WriteControls needs="Alter">
      <div class="actions">
        {!operation.isActive && (
          <button type="button" disabled={isBusy} onClick={() => cancel(each)}>
            Cancel
          </button>
        )}
      </div>
    </WriteControls>,
  ];
  return (
    <Card title="In progress">
      <Problem text={problem} />
      <Loaded data={data}>
        {(all) => (
          <Table
            heads={['Partition', 'Adding', 'Removing', '#Size', 'Progress', '']}
            rows={all.map(rowOf)}
            empty="No reassignments are in progress."
          />
        )}
      </Loaded>
    </Card>
  );
}

/** The partitions whose field is filled in. */
function requestsIn(form: HTMLFormElement, topic: string, partitions: readonly Partition[]) {
  const entered = new FormData(form);
  return partitions.flatMap(({ partition, replicas: from }) => {
    const text = String(entered.get(`replicas ${partition}`)).trim();
    if (text === '') return [];
    if (!/^\d+([\s,]+\d+)*$/.test(text))
      throw new Error(`The replicas of partition ${partition} must be broker ids, such as 1, 2, 3.`);
    return { topic, partition, from, replicas: text.split(/[\s,]+/).map(Number) };
  });
}

function NewReplicas({ topic, operation }: { readonly topic: string; readonly operation: Operation }) {
  const data = useData(() => loadPartitions(topic), [operation.stage], 5000);
  const [problem, run, isBusy] = useAction();
  const submit = onSubmit((form) =>
    run(async () => {
      const body = { ...moveFlags(form), partitions: requestsIn(form, topic, data.value!) };
      if (body.partitions.length === 0) throw new Error('Enter new replicas for at least one partition.');
      const { moves, summary, warnings } = await callApi<{ moves: string[]; summary: string; warnings: string[] }>(
        `${address}/plan`,
        'POST',
        body,
      );
      if (moves.length === 0) throw new Error('The partitions already have these replicas.');
      const children = (
        <>
          <p>{summary}</p>
          {warnings.length > 0 && <p class="notice">{warnings.join('\n')}</p>}
          <ul class="name">
            {moves.slice(0, maxInDialog).map((text) => (
              <li key={text}>{text.replace(/, because .*/, '.')}</li>
            ))}
            {moves.length > maxInDialog && <li>and {count(moves.length - maxInDialog)} more</li>}
          </ul>
        </>
      );
      if (!(await confirmAction({ title: `Reassign replicas of ${topic}?`, action: 'Reassign them', children })))
        return;
      await operation.start(address, 'POST', body);
      form.reset();
    }),
  );
  const rowOf = ({ partition, leader, replicas, bytes: size }: Partition) => [
    partition,
    leader < 0 ? <span class="bad">none</span> : leader,
    size === null ? '?' : bytes(size),
    replicas.join(', '),
    <input
      name={`replicas ${partition}`}
      aria-label={`New replicas of partition ${partition}`}
      placeholder="unchanged"
    />,
  ];
  return (
    <Loaded data={data}>
      {(partitions) => (
        <form onSubmit={submit}>
          <p class="soft">Enter broker ids, such as 1, 2, 3. The first one becomes the leader.</p>
          <Table
            heads={['Partition', 'Leader', '#Size', 'Replicas', 'New replicas']}
            rows={partitions.map(rowOf)}
            empty=""
          />
          <Problem text={problem} />
          <div class="row">
            <MoveFields />
            <button type="submit" class="main" disabled={isBusy || operation.isActive}>
              Reassign
            </button>
          </div>
        </form>
      )}
    </Loaded>
  );
}
