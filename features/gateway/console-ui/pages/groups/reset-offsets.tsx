import { useState } from 'preact/hooks';
import { groupAddress } from '../../addresses.ts';
import { confirmAction } from '../../agreement.tsx';
import { callApi } from '../../api.ts';
import { useAction } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { Card, Problem, SuccessMessage } from '../../parts.tsx';
import { PositionFields, positionOf } from '../../place.tsx';
import { Table } from '../../table.tsx';
import { count, pluralize } from '../../texts.ts';

interface ResetOffsetsProps {
  readonly group: string;
  readonly topics: readonly string[];
  readonly hasMembers: boolean;
  readonly moved: () => void;
}

interface PlannedOffset {
  readonly partition: number;
  /** Null: nothing is committed yet. */
  readonly from: number | null;
  readonly to: number;
}

export function ResetOffsets({ group, topics, hasMembers, moved }: ResetOffsetsProps) {
  const [problem, run, isBusy] = useAction();
  const [done, setDone] = useState('');
  // The topics may change while the form is filled in.
  const [first] = useState(topics[0] ?? '');
  const submit = onSubmit((form) =>
    run(async () => {
      setDone('');
      const topic = fieldOf(form, 'topic');
      const partition = fieldOf(form, 'partition');
      const wanted = { topic, to: positionOf(form), ...(partition !== '' && { partition }) };
      const plan = (await callApi<readonly PlannedOffset[]>(groupAddress(group, '/offsets', wanted))).filter(
        ({ from, to }) => from !== to,
      );
      if (plan.length === 0) throw new Error('The group is already at these offsets.');
      if (
        !(await confirmAction({
          title: `Reset offsets of ${group} in ${topic}?`,
          action: 'Reset them',
          children: <Plan plan={plan} />,
        }))
      )
        return;
      const offsets = plan.map(({ partition: each, to }) => ({ partition: each, offset: to }));
      await callApi(groupAddress(group, '/offsets'), 'POST', { topic, offsets });
      setDone(`The offsets of ${pluralize(offsets.length, 'partition')} were reset.`);
      moved();
    }),
  );
  return (
    <Card title="Reset offsets">
      {hasMembers && (
        <p class="soft">Stop its consumers first: offsets can only be reset while the group has no members.</p>
      )}
      <Problem text={problem} />
      <SuccessMessage text={done} />
      <form class="row" onSubmit={submit}>
        <label class="wide">
          Topic
          <input name="topic" list="topics" required defaultValue={first} />
          <datalist id="topics">
            {topics.map((topic) => (
              <option key={topic}>{topic}</option>
            ))}
          </datalist>
        </label>
        <label>
          Partition
          <input name="partition" type="number" min="0" placeholder="all" />
        </label>
        <PositionFields label="To" kinds={['earliest', 'latest', 'offset', 'time']} />
        <button type="submit" class="main" disabled={isBusy || hasMembers}>
          Set
        </button>
      </form>
    </Card>
  );
}

function Plan({ plan }: { readonly plan: readonly PlannedOffset[] }) {
  return (
    <Table
      heads={['Partition', '#From', '#To', 'Consumers will']}
      rows={plan.map(({ partition, from, to }) => [
        partition,
        from === null ? 'none yet' : count(from),
        count(to),
        from === null
          ? ''
          : to > from
            ? `skip ${pluralize(to - from, 'record')}`
            : `read ${pluralize(from - to, 'record')} again`,
      ])}
      empty=""
    />
  );
}
