import { useEffect, useState } from 'preact/hooks';
import { confirmAction } from '../../agreement.tsx';
import { callApi } from '../../api.ts';
import { WriteControls } from '../../caller.tsx';
import { useAction } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { Card, Heading, Problem } from '../../parts.tsx';
import { type Column, List } from '../../table.tsx';
import { count } from '../../texts.ts';
import { MoveFields, moveFlags, type Operation, WithOperation } from './operation.tsx';
import { type Plan, PlannedLoads } from './plan.tsx';

type Move = Plan['partitions'][number];

const nameOf = ({ topic, partition }: Move): string => `${topic}-${partition}`;
const columns: readonly Column<Move>[] = [
  { head: 'Partition', cell: (move) => <span class="name">{nameOf(move)}</span>, by: nameOf },
  {
    head: 'Replicas',
    cell: ({ from, replicas }) => (
      <span class="together">{[...new Set([from.join(', '), replicas.join(', ')])].join(' → ')}</span>
    ),
    by: ({ from }) => from.join(),
  },
  { head: 'Reason', cell: ({ why }) => why.replace(/^.*?, because/, 'Because'), by: ({ why }) => why },
];

export function BalancePage() {
  return (
    <>
      <Heading title="Balance">
        Evens out disk usage, traffic and leadership among the topics that you can see, as <code>millrace balance</code>{' '}
        does.
      </Heading>
      <WithOperation>{(operation) => <Planner operation={operation} />}</WithOperation>
    </>
  );
}

function Planner({ operation }: { readonly operation: Operation }) {
  const [planned, setPlanned] = useState<{ readonly plan: Plan; readonly flags: object }>();
  const [problem, run, isBusy] = useAction();
  useEffect(() => setPlanned(undefined), [operation.stage]);
  const makePlan = onSubmit((form) =>
    run(async () => {
      const flags = { ...moveFlags(form), tolerance: Number(fieldOf(form, 'tolerance')) };
      setPlanned(undefined);
      setPlanned({ flags, plan: await callApi<Plan>('/console/api/balance/plan', 'POST', flags) });
    }),
  );
  const execute = () =>
    run(async () => {
      const children = (
        <p>
          {planned!.plan.summary} The plan is recalculated when balancing starts, so it includes any changes made since
          this preview.
        </p>
      );
      if (await confirmAction({ title: 'Balance the cluster?', action: 'Balance it', children }))
        await operation.start('/console/api/balance', 'POST', planned!.flags);
    });
  const plan = planned?.plan;
  return (
    <>
      <Card>
        <Problem text={problem} />
        <form class="row" onSubmit={makePlan}>
          <MoveFields />
          <label>
            Tolerance (%)
            <input name="tolerance" type="number" min="1" max="100" defaultValue="10" required />
          </label>
          <button type="submit" class="main" disabled={isBusy || operation.isActive}>
            {isBusy && plan === undefined ? 'Measuring…' : 'Make a plan'}
          </button>
        </form>
      </Card>
      {plan !== undefined && (
        <Card title="Plan">
          <PlannedLoads plan={plan} />
          <WriteControls needs="Alter">
            {plan.count > 0 && (
              <button type="button" class="main" disabled={isBusy} onClick={execute}>
                Balance the cluster
              </button>
            )}
          </WriteControls>
        </Card>
      )}
      {plan !== undefined && plan.count > 0 && (
        <Card title="Planned reassignments">
          <List columns={columns} rows={plan.partitions} textOf={nameOf} empty="" />
          {plan.count > plan.partitions.length && <p class="soft">These are the first of {count(plan.count)}.</p>}
        </Card>
      )}
    </>
  );
}
