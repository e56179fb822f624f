import { path } from '../../addresses.ts';
import { callApi } from '../../api.ts';
import { ReadOnly, WriteControls } from '../../caller.tsx';
import { useData } from '../../data.ts';
import { Problem, Tabs, Tag } from '../../parts.tsx';
import { Messages } from '../messages/page.tsx';
import { Settings } from '../settings.tsx';
import { Deletion } from './deletion.tsx';
import { Partitions } from './partitions.tsx';
import { Timeline } from './timeline.tsx';
import { TopicGroups } from './topic-groups.tsx';

const parts = {
  '': 'Messages',
  history: 'History',
  groups: 'Groups',
  partitions: 'Partitions',
  settings: 'Settings',
} as const;

const internalWarning =
  'This is an internal topic. A shorter retention or another cleanup policy can destroy the state of the cluster.';

export function TopicPage({ name, part }: { readonly name: string; readonly part: string }) {
  const home = `#${path`/topics/${name}`}`;
  const tabs = Object.entries(parts).map(([to, title]) => [title, to === '' ? home : `${home}/${to}`]);
  const current = Object.hasOwn(parts, part) ? parts[part as keyof typeof parts] : 'Messages';
  const kind = useData(() => callApi<{ isInternal: boolean }>(path`/console/api/topics/${name}/kind`), [name]);
  return (
    <>
      <h2>
        {name} {kind.value?.isInternal && <Tag kind="plain">internal</Tag>}
      </h2>
      <Problem text={kind.problem} />
      {kind.value?.isInternal && (
        <p class="soft">
          The cluster keeps its own state in this internal topic, so only its settings can be changed here.
        </p>
      )}
      <Tabs tabs={Object.fromEntries(tabs)} current={current} />
      {current === 'Settings' && (
        <Settings type="topic" name={name} warning={kind.value?.isInternal ? internalWarning : ''} />
      )}
      <ReadOnly isReadOnly={kind.value?.isInternal !== false}>
        {current === 'Messages' && <Messages topic={name} />}
        {current === 'History' && <Timeline topic={name} />}
        {current === 'Groups' && <TopicGroups topic={name} />}
        {current === 'Partitions' && <Partitions topic={name} />}
        {current === 'Settings' && (
          <WriteControls needs="Delete">
            <Deletion topic={name} />
          </WriteControls>
        )}
      </ReadOnly>
    </>
  );
}
