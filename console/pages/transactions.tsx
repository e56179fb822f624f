import { ask } from '../api.ts';
import { useData } from '../data.ts';
import { Card, Problem, Time } from '../parts.tsx';
import { Table } from '../table.tsx';

interface Transaction {
  readonly id: string;
  readonly state: string;
  readonly coordinator: number;
  readonly startedAtMs: number;
  readonly timeoutMs: number;
  readonly partitions: readonly string[];
}

export function TransactionsPage() {
  const { value, problem } = useData(() => ask<readonly Transaction[]>('/console/api/transactions'), [], 5000);
  const isLate = ({ startedAtMs, timeoutMs }: Transaction): boolean =>
    startedAtMs > 0 && Date.now() > startedAtMs + timeoutMs;
  return (
    <>
      <h2>Transactions</h2>
      <Problem text={problem} />
      <Card>
        <Table
          heads={['Transactional id', 'State', 'Coordinator', 'Since', 'Partitions']}
          rows={value?.map((each) => [
            each.id,
            <span class={isLate(each) ? 'bad' : ''}>{isLate(each) ? `${each.state}, timed out` : each.state}</span>,
            each.coordinator,
            each.startedAtMs > 0 ? <Time ms={each.startedAtMs} /> : '',
            each.partitions.join(', '),
          ])}
          empty="No transaction is open."
        />
      </Card>
    </>
  );
}
