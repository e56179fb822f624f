import { ask } from '../../api.ts';
import { useData } from '../../data.ts';
import { Card, NameLink, Problem } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { count } from '../../texts.ts';

interface LetterTopic {
  readonly topic: string;
  readonly count: number;
}

export function DeadLetterTopicsPage() {
  const { value, problem } = useData(() => ask<readonly LetterTopic[]>('/console/api/dead-letters'), [], 10_000);
  return (
    <>
      <h2>Dead letters</h2>
      <Problem text={problem} />
      <Card>
        <Table
          heads={['Topic', '#Letters']}
          rows={value?.map((each) => [<NameLink page="dead-letters" name={each.topic} />, count(each.count)])}
          empty="No topic takes dead letters yet. A topic does if it has errors.deadletterqueue.group.enable=true."
        />
      </Card>
    </>
  );
}
