import { ask } from '../../api.ts';
import { useData } from '../../data.ts';
import { Card, NameLink, Problem } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { count, countOf } from '../../texts.ts';

interface LetterTopics {
  readonly topics: readonly { readonly topic: string; readonly count: number }[];
  readonly denied: readonly string[];
}

export function DeadLetterTopicsPage() {
  const { value, problem } = useData(() => ask<LetterTopics>('/console/api/dead-letters?withDenied=true'), [], 10_000);
  return (
    <>
      <h2>Dead letters</h2>
      <Problem text={problem} />
      <Card>
        <Table
          heads={['Topic', '#Letters']}
          rows={value?.topics.map((each) => [<NameLink page="dead-letters" name={each.topic} />, count(each.count)])}
          empty="No topic takes dead letters yet. A topic does if it has errors.deadletterqueue.group.enable=true."
        />
        {value !== undefined && value.denied.length > 0 && (
          <p class="soft">Left out: {countOf(value.denied.length, 'topic')} whose configuration you may not read.</p>
        )}
      </Card>
    </>
  );
}
