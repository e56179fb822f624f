import { Fragment, render } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Confirmations } from './agreement.tsx';
import { callApi } from './api.ts';
import { anybody, type Caller, CallerContext, User } from './caller.tsx';
import { useData } from './data.ts';
import { PageAccess } from './page-access.tsx';
import { AccessPage } from './pages/access/page.tsx';
import { BrokerPage } from './pages/broker.tsx';
import { BackupsPage } from './pages/cluster/backups.tsx';
import { BalancePage } from './pages/cluster/balance.tsx';
import { BrokersPage } from './pages/cluster/brokers.tsx';
import { ElectionsPage } from './pages/cluster/elections.tsx';
import { MirrorsPage } from './pages/cluster/mirrors.tsx';
import { ReassignmentsPage } from './pages/cluster/reassignments.tsx';
import { DeadLetterTopicsPage } from './pages/dead-letters/list.tsx';
import { DeadLettersPage } from './pages/dead-letters/page.tsx';
import { DelayedRecordsPage } from './pages/delayed-records.tsx';
import { FollowPage } from './pages/follow.tsx';
import { GroupPage } from './pages/groups/group.tsx';
import { GroupsPage } from './pages/groups/list.tsx';
import { OverviewPage } from './pages/overview.tsx';
import { SchemasPage } from './pages/schemas/list.tsx';
import { SchemaPage } from './pages/schemas/page.tsx';
import { TopicPage } from './pages/topic/page.tsx';
import { TopicsPage } from './pages/topics.tsx';
import { TransactionsPage } from './pages/transactions.tsx';

import './style.css';
import './parts.css';
import './narrow.css';

const sections: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '': { Overview: '' },
  Data: {
    Topics: 'topics',
    Groups: 'groups',
    Schemas: 'schemas',
    Follow: 'follow',
    'Dead letters': 'dead-letters',
    'Delayed records': 'delayed',
    Transactions: 'transactions',
  },
  Cluster: {
    Brokers: 'brokers',
    Balance: 'balance',
    Reassignments: 'moves',
    Elections: 'elections',
    Backups: 'backups',
    Mirrors: 'mirrors',
    Access: 'access',
  },
};
const places = Object.values(sections).flatMap((section) => Object.entries(section));

/** The parts of the address after the `#`. Names may contain any character. */
function readRoute(): string[] {
  const parts = location.hash.replace(/^#\/?/, '').split('/');
  try {
    return parts.map(decodeURIComponent);
  } catch {
    // A hand-typed URL may contain a % that is not a valid escape.
    return parts;
  }
}

function App() {
  const [place, setPlace] = useState(readRoute);
  useEffect(() => {
    const changed = (): void => setPlace(readRoute());
    addEventListener('hashchange', changed);
    return () => removeEventListener('hashchange', changed);
  }, []);
  const [current = '', name = '', part = ''] = place;
  const pages = useRef<HTMLElement>(null);
  // On a narrow screen the list of pages scrolls sideways.
  useEffect(() => {
    pages.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [current]);
  const { value: caller = anybody } = useData(() => callApi<Caller>('/console/api/user'), []);
  const title = places.find(([, to]) => to === current)?.[0] ?? 'Overview';
  useEffect(() => {
    document.title = [name, title, 'Millrace'].filter(Boolean).join(' · ');
  }, [name, title]);
  return (
    <CallerContext.Provider value={caller}>
      <nav class="pages" aria-label="Pages" ref={pages}>
        <h1>Millrace</h1>
        {Object.entries(sections).map(([heading, section]) => (
          <Fragment key={heading}>
            {heading !== '' && <p class="section">{heading}</p>}
            {Object.entries(section).map(([text, to]) => (
              <a key={to} href={`#/${to}`} aria-current={to === current ? 'page' : undefined}>
                {text}
              </a>
            ))}
          </Fragment>
        ))}
        <User />
      </nav>
      <main>
        <PageAccess key={`${current}/${name}`} place={place}>
          {pageOf(current, name, part)}
        </PageAccess>
      </main>
      <Confirmations />
    </CallerContext.Provider>
  );
}

function pageOf(kind: string, name: string, part: string) {
  if (kind === 'topics') return name === '' ? <TopicsPage /> : <TopicPage key={name} name={name} part={part} />;
  if (kind === 'groups') return name === '' ? <GroupsPage /> : <GroupPage key={name} name={name} part={part} />;
  if (kind === 'dead-letters')
    return name === '' ? <DeadLetterTopicsPage /> : <DeadLettersPage key={name} topic={name} />;
  if (kind === 'schemas') return name === '' ? <SchemasPage /> : <SchemaPage key={name} subject={name} />;
  if (kind === 'brokers') return name === '' ? <BrokersPage /> : <BrokerPage node={name} last={part} />;
  if (kind === 'follow') return <FollowPage key={name} text={name} />;
  if (kind === 'access') return <AccessPage part={name} />;
  if (kind === 'moves') return <ReassignmentsPage key={name} topic={name} />;
  if (kind === 'balance') return <BalancePage />;
  if (kind === 'elections') return <ElectionsPage />;
  if (kind === 'backups') return <BackupsPage />;
  if (kind === 'mirrors') return <MirrorsPage />;
  if (kind === 'delayed') return <DelayedRecordsPage />;
  return kind === 'transactions' ? <TransactionsPage /> : <OverviewPage />;
}

render(<App />, document.getElementById('app')!);
