import { useState } from 'preact/hooks';
import { confirmAction } from '../../agreement.tsx';
import { callApi } from '../../api.ts';
import { WriteControls } from '../../caller.tsx';
import { useAction, useData } from '../../data.ts';
import { useIsComplete } from '../../page-access.tsx';
import { Card, Heading, Loaded, Problem, SuccessMessage, Tag } from '../../parts.tsx';
import { type Column, List } from '../../table.tsx';
import { count, pluralize } from '../../texts.ts';

interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

interface Candidate extends TopicPartition {
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
}

interface Outcome {
  readonly elected: number;
  readonly failed: readonly (TopicPartition & { readonly reason: string })[];
}

const address = '/console/api/elections';
const maxFailuresShown = 3;
const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}-${partition}`;
const isElectable = ({ leader, replicas, inSyncReplicas }: Candidate): boolean =>
  leader >= 0 && inSyncReplicas.includes(replicas[0]!);

export function ElectionsPage() {
  return (
    <>
      <Heading title="Leader elections">
        Partitions that are offline, or not led by their preferred leader, which is their first replica.
      </Heading>
      <Candidates />
    </>
  );
}

function confirmElection(chosen: readonly Candidate[], isUnclean: boolean): Promise<boolean> {
  const which = chosen.length === 1 ? nameOf(chosen[0]!) : pluralize(chosen.length, 'partition');
  const text = isUnclean
    ? 'An out-of-sync replica becomes the leader. Any records that it lacks are permanently lost, even acknowledged ones. If an in-sync replica can be recovered, wait for it instead.'
    : 'Clients switch to the new leaders within moments, and no record is lost.';
  return confirmAction({
    title: isUnclean ? `Force an unclean election for ${which}?` : `Elect the preferred leader of ${which}?`,
    action: isUnclean ? 'Elect and accept the loss' : 'Elect',
    children: <p class={isUnclean ? 'problem' : ''}>{text}</p>,
  });
}

function Candidates() {
  const isComplete = useIsComplete();
  const data = useData(() => callApi<{ count: number; partitions: readonly Candidate[] }>(address), [], 2000);
  const [problem, run, isBusy] = useAction();
  const [done, setDone] = useState('');
  const elect = (chosen: readonly Candidate[], isUnclean = false) =>
    run(async () => {
      setDone('');
      if (!(await confirmElection(chosen, isUnclean))) return;
      const partitions = chosen.map(({ topic, partition }) => ({ topic, partition }));
      const { elected, failed } = await callApi<Outcome>(address, 'POST', {
        type: isUnclean ? 'UNCLEAN' : 'PREFERRED',
        partitions,
      });
      data.reload();
      if (elected > 0 || failed.length === 0) setDone(`Elected ${pluralize(elected, 'leader')}.`);
      const reasons = failed.slice(0, maxFailuresShown).map((each) => `${nameOf(each)}: ${each.reason}`);
      if (failed.length > 0) throw new Error(`${pluralize(failed.length, 'election')} failed. ${reasons.join(' ')}`);
    });
  const action = (each: Candidate) => {
    if (each.leader >= 0 && !isElectable(each)) return <span class="soft">the preferred leader is not in sync</span>;
    const isUnclean = each.leader < 0;
    return (
      <WriteControls needs="Alter">
        <div class="actions">
          <button
            type="button"
            class={isUnclean ? 'danger' : ''}
            disabled={isBusy}
            onClick={() => elect([each], isUnclean)}
          >
            {isUnclean ? 'Unclean election' : 'Elect'}
          </button>
        </div>
      </WriteControls>
    );
  };
  const electable = data.value?.partitions.filter(isElectable) ?? [];
  return (
    <Card>
      <Problem text={problem} />
      {done !== '' && <SuccessMessage text={done} />}
      <Loaded data={data}>
        {({ count: all, partitions }) => (
          <>
            <List
              columns={[...columns, { head: 'Election', cell: action, by: (each) => String(isElectable(each)) }]}
              rows={partitions}
              textOf={nameOf}
              empty={
                isComplete
                  ? 'Every partition is led by its preferred leader.'
                  : 'Every visible partition is led by its preferred leader.'
              }
            >
              <WriteControls needs="Alter">
                <button
                  type="button"
                  class="main"
                  disabled={isBusy || electable.length === 0}
                  onClick={() => elect(electable)}
                >
                  Elect all preferred leaders
                </button>
              </WriteControls>
            </List>
            {all > partitions.length && <p class="soft">These are the first of {count(all)}.</p>}
          </>
        )}
      </Loaded>
    </Card>
  );
}

const columns: readonly Column<Candidate>[] = [
  { head: 'Partition', cell: (each) => <span class="name">{nameOf(each)}</span>, by: nameOf },
  {
    head: 'Leader',
    cell: ({ leader }) => (leader < 0 ? <Tag kind="bad">offline</Tag> : leader),
    by: ({ leader }) => String(leader),
  },
  { head: 'Replicas', cell: ({ replicas }) => replicas.join(', '), by: ({ replicas }) => replicas.join() },
  {
    head: 'ISR',
    cell: ({ inSyncReplicas }) => inSyncReplicas.join(', '),
    by: ({ inSyncReplicas }) => inSyncReplicas.join(),
  },
];
