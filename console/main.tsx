import { render } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Confirmations } from './agreement.tsx';
import { ask } from './api.ts';
import { anybody, type Caller, CallerContext, User } from './caller.tsx';
import { useData } from './data.ts';
import { AccessPage } from './pages/access/page.tsx';
import { BrokerPage } from './pages/broker.tsx';
import { DeadLetterTopicsPage } from './pages/dead-letters/list.tsx';
import { DeadLettersPage } from './pages/dead-letters/page.tsx';
import { FollowPage } from './pages/follow.tsx';
import { GroupPage } from './pages/groups/group.tsx';
import { GroupsPage } from './pages/groups/list.tsx';
import { OverviewPage } from './pages/overview.tsx';
import { ReassignmentsPage } from './pages/reassignments.tsx';
import { SchemasPage } from './pages/schemas/list.tsx';
import { SchemaPage } from './pages/schemas/page.tsx';
import { TopicPage } from './pages/topic/page.tsx';
import { TopicsPage } from './pages/topics.tsx';
import { TransactionsPage } from './pages/transactions.tsx';

import './style.css';

const places = {
  Overview: '',
  Topics: 'topics',
  Groups: 'groups',
  'Dead letters': 'dead-letters',
  Follow: 'follow',
  Schemas: 'schemas',
  Access: 'access',
  Reassignments: 'moves',
  Transactions: 'transactions',
} as const;

/** The parts of the address after the `#`. Names may contain any character. */
function readPlace(): string[] {
  const parts = location.hash.replace(/^#\/?/, '').split('/');
  try {
    return parts.map(decodeURIComponent);
  } catch {
    // The address was typed by hand, with a % that begins no code.
    return parts;
  }
}

function App() {
  const [place, setPlace] = useState(readPlace);
  useEffect(() => {
    const changed = (): void => setPlace(readPlace());
    addEventListener('hashchange', changed);
    return () => removeEventListener('hashchange', changed);
  }, []);
  const [kind = '', name = '', part = ''] = place;
  // Brokers are listed on the first page.
  const current = kind === 'brokers' ? '' : kind;
  const pages = useRef<HTMLElement>(null);
  // On a narrow screen the list of pages scrolls sideways.
  useEffect(() => {
    pages.current?.querySelector('[aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [current]);
  const { value: caller = anybody } = useData(() => ask<Caller>('/console/api/user'), []);
  const title = Object.entries(places).find(([, to]) => to === current)?.[0] ?? 'Overview';
  useEffect(() => {
    document.title = [name, title, 'Millrace'].filter(Boolean).join(' · ');
  }, [name, title]);
  return (
    <CallerContext.Provider value={caller}>
      <nav class="pages" aria-label="Pages" ref={pages}>
        <h1>Millrace</h1>
        {Object.entries(places).map(([text, to]) => (
          <a key={to} href={`#/${to}`} aria-current={to === current ? 'page' : undefined}>
            {text}
          </a>
        ))}
        <User />
      </nav>
      <main>{pageOf(kind, name, part)}</main>
      <Confirmations />
    </CallerContext.Provider>
  );
}

function pageOf(kind: string, name: string, part: string) {
  if (kind === 'topics') return name === '' ? <TopicsPage /> : <TopicPage key={name} name={name} part={part} />;
  if (kind === 'groups') return name === '' ? <GroupsPage /> : <GroupPage key={name} name={name} />;
  if (kind === 'dead-letters')
    return name === '' ? <DeadLetterTopicsPage /> : <DeadLettersPage key={name} topic={name} />;
  if (kind === 'schemas') return name === '' ? <SchemasPage /> : <SchemaPage key={name} subject={name} />;
  if (kind === 'brokers') return <BrokerPage node={name} last={part} />;
  if (kind === 'follow') return <FollowPage key={name} text={name} />;
  if (kind === 'access') return <AccessPage part={name} />;
  if (kind === 'moves') return <ReassignmentsPage />;
  return kind === 'transactions' ? <TransactionsPage /> : <OverviewPage />;
}

render(<App />, document.getElementById('app')!);
