import { callApi } from '../api.ts';
import { useData } from '../data.ts';
import { Card, Facts, Heading, Loaded, NameLink, OmittedNotice, Time } from '../parts.tsx';
import { type Column, List } from '../table.tsx';
import { count, pluralize } from '../texts.ts';

interface DelayedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly waiting: number;
  readonly deadLetters: number;
  readonly nextDueMs: number | null;
}

interface Report {
  readonly partitions: readonly DelayedPartition[];
  readonly hiddenPartitions: number;
  readonly unsupportedBrokers: readonly number[];
  readonly unavailableBrokers: readonly number[];
}

const nameOf = ({ topic, partition }: DelayedPartition): string => `${topic}-${partition}`;
const columns: readonly Column<DelayedPartition>[] = [
  { head: 'Topic', cell: ({ topic }) => <NameLink page="topics" name={topic} />, by: nameOf },
  { head: 'Partition', cell: ({ partition }) => partition, by: ({ partition }) => partition },
  { head: 'Waiting', cell: ({ waiting }) => count(waiting), by: ({ waiting }) => waiting },
  {
    head: 'Next due',
    cell: ({ nextDueMs }) => nextDueMs !== null && <Time ms={nextDueMs} />,
    by: ({ nextDueMs }) => nextDueMs ?? Infinity,
  },
  {
    head: 'Undelivered dead letters',
    cell: ({ deadLetters }) => count(deadLetters),
    by: ({ deadLetters }) => deadLetters,
  },
];

export function DelayedRecordsPage() {
  const data = useData(() => callApi<Report>('/console/api/delayed-records'), [], 5000);
  return (
    <>
      <Heading title="Delayed records">
        Records waiting for their delivery time, in retry topics and in topics with{' '}
        <code>millrace.delayed.delivery=true</code>.
      </Heading>
      <Loaded data={data}>{(report) => <DelayedPartitions {...report} />}</Loaded>
    </>
  );
}

function DelayedPartitions({ partitions, hiddenPartitions, unsupportedBrokers, unavailableBrokers }: Report) {
  const isComplete = unsupportedBrokers.length + unavailableBrokers.length + hiddenPartitions === 0;
  const total = (field: 'waiting' | 'deadLetters'): string => {
    const sum = partitions.reduce((all, each) => all + each[field], 0);
    return isComplete ? count(sum) : sum === 0 ? '?' : `at least ${count(sum)}`;
  };
  return (
    <>
      <Facts facts={{ Waiting: total('waiting'), 'Undelivered dead letters': total('deadLetters') }} />
      <Card>
        <List
          columns={columns}
          rows={partitions}
          textOf={nameOf}
          empty={isComplete ? 'No record is waiting.' : 'No waiting records are known.'}
        />
        <OmittedNotice
          reason="Only Millrace has delayed records. These brokers run Apache Kafka, and report none"
          names={unsupportedBrokers.map(String)}
        />
        <OmittedNotice reason="These brokers are not responding" names={unavailableBrokers.map(String)} />
        {hiddenPartitions > 0 && (
          <p class="soft">
            Hidden, because you are not authorized to describe their topics: {pluralize(hiddenPartitions, 'partition')}.
          </p>
        )}
      </Card>
    </>
  );
}
