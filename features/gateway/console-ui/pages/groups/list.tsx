import { path } from '../../addresses.ts';
import { callApi } from '../../api.ts';
import { WriteControls } from '../../caller.tsx';
import { useData } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { useIsComplete } from '../../page-access.tsx';
import { Card, NameLink, Problem } from '../../parts.tsx';
import { type Column, List } from '../../table.tsx';
import { count, countOrUnknown } from '../../texts.ts';

interface Group {
  readonly name: string;
  readonly state: string;
  readonly type: string;
  /** Null if the coordinator does not report it. */
  readonly members: number | null;
  readonly topics: number;
  readonly behind: number | null;
}

const columns: readonly Column<Group>[] = [
  {
    head: 'Group',
    cell: ({ name }) => <NameLink page="groups" name={name} />,
    by: ({ name }) => name,
  },
  { head: 'Lag', cell: ({ behind }) => countOrUnknown(behind), by: ({ behind }) => behind ?? -1 },
  { head: 'Members', cell: ({ members }) => members ?? '?', by: ({ members }) => members ?? -1 },
  { head: 'Topics', cell: ({ topics }) => count(topics), by: ({ topics }) => topics },
  { head: 'State', cell: ({ state }) => state, by: ({ state }) => state },
  { head: 'Protocol', cell: ({ type }) => type.toLowerCase(), by: ({ type }) => type.toLowerCase() },
];

export function GroupsPage() {
  const isComplete = useIsComplete();
  const { value, problem } = useData(() => callApi<readonly Group[]>('/console/api/groups'), [], 5000);
  return (
    <>
      <h2>Groups</h2>
      <Problem text={problem} />
      <Card>
        <List
          columns={columns}
          rows={value}
          textOf={({ name }) => name}
          empty={isComplete ? 'No groups yet. Consumers with a group.id create them.' : 'No groups are visible.'}
        />
      </Card>
      <WriteControls>
        <Card title="New queue">
          <p class="soft">A group appears above when its first consumer joins. You can configure it before that.</p>
          <form
            class="row"
            onSubmit={onSubmit((form) => location.assign(`#${path`/groups/${fieldOf(form, 'name')}/settings`}`))}
          >
            <label class="wide">
              Group name
              <input name="name" required pattern=".*\S.*" />
            </label>
            <button type="submit" class="main">
              Configure
            </button>
          </form>
        </Card>
      </WriteControls>
    </>
  );
}
