import { path } from '../../addresses.ts';
import { callApi } from '../../api.ts';
import { useData } from '../../data.ts';
import { useIsComplete } from '../../page-access.tsx';
import { Card, NameLink, Problem } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { countOrUnknown } from '../../texts.ts';

export interface TopicGroup {
  readonly name: string;
  readonly state: string;
  /** The number of members that consume this topic; null if unknown. */
  readonly members: number | null;
  readonly behind: number | null;
}

export const loadTopicGroups = (topic: string) =>
  callApi<readonly TopicGroup[]>(path`/console/api/topics/${topic}/groups`);

export function TopicGroups({ topic }: { readonly topic: string }) {
  const isComplete = useIsComplete();
  const { value, problem } = useData(() => loadTopicGroups(topic), [topic], 5000);
  return (
    <>
      <Problem text={problem} />
      <Card title="Groups that read this topic">
        <Table
          heads={['Group', '#Lag', '#Members', 'State']}
          rows={value?.map(({ name, state, members, behind }) => [
            <NameLink page="groups" name={name} />,
            countOrUnknown(behind),
            members ?? '?',
            state,
          ])}
          empty={isComplete ? 'No group reads this topic.' : 'No visible group reads this topic.'}
        />
      </Card>
    </>
  );
}
