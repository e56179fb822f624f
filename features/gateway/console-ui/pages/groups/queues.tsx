import { Card, Facts, NameLink, Problem } from '../../parts.tsx';
import { Table } from '../../table.tsx';
import { count } from '../../texts.ts';

/** A share partition. Counts are null if its leader does not report them. */
export interface Queue {
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: number | null;
  readonly lag: number | null;
  readonly waiting: number | null;
  readonly locked: number | null;
  readonly paused: number | null;
  readonly dying: number | null;
  /** Index n counts the unfinished records with a delivery count of n. */
  readonly deliveries: readonly number[];
  readonly problem: string | null;
}

interface QueuesProps {
  readonly queues: readonly Queue[];
  readonly state: string;
  readonly members: number;
  /** Undefined if the caller is not authorized to see it. */
  readonly deadLetterTopic: string | null | undefined;
}

const countOrUnknown = (value: number | null): string => (value === null ? '?' : count(value));

export function Queues({ queues, state, members, deadLetterTopic }: QueuesProps) {
  const begun = queues.filter(({ startOffset }) => startOffset !== null);
  const total = (name: 'lag' | 'waiting' | 'locked'): string =>
    countOrUnknown(
      begun.some((each) => each[name] === null) ? null : begun.reduce((sum, each) => sum + each[name]!, 0),
    );
  const problems = [...new Set(queues.flatMap(({ problem }) => problem ?? []))];
  return (
    <>
      <Facts
        facts={{
          Lag: <span id="lag">{total('lag')}</span>,
          Waiting: total('waiting'),
          Locked: total('locked'),
          Members: members,
          State: state,
        }}
      />
      <Problem text={problems.length === 0 ? '' : `Dead letters cannot be written: ${problems.join('; ')}`} />
      <Card title="Queues">
        <Table
          heads={[
            'Topic',
            'Partition',
            '#Lag',
            '#Waiting',
            '#Locked',
            '#In backoff',
            '#Archiving',
            '#Start',
            'Delivered',
          ]}
          rows={queues.map(({ topic, partition, lag, waiting, locked, paused, dying, startOffset, deliveries }) => [
            <NameLink page="topics" name={topic} />,
            partition,
            ...[lag, waiting, locked, paused, dying].map(countOrUnknown),
            startOffset === null ? <span class="soft">not started</span> : count(startOffset),
            deliveries
              .flatMap((records, times) =>
                times > 0 && records > 0 ? `${count(records)} ${times === 1 ? 'once' : `${times} times`}` : [],
              )
              .join(', '),
          ])}
          empty="This share group has no partitions yet."
        />
        <p class="soft">
          {deadLetterTopic === null &&
            'This share group has no dead-letter topic, so a record that is rejected or fails too often is dropped.'}
          {deadLetterTopic && (
            <>
              A record that is rejected or fails too often goes to{' '}
              <NameLink page="dead-letters" name={deadLetterTopic} />.
            </>
          )}
        </p>
      </Card>
    </>
  );
}
