import { ask } from '../api.ts';
import { useData } from '../data.ts';
import { Card, Problem } from '../parts.tsx';
import { Table } from '../table.tsx';

interface Reassignment {
  readonly topic: string;
  readonly partition: number;
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  readonly copied: readonly { readonly broker: number; readonly share: number }[];
}

export function ReassignmentsPage() {
  const { value, problem } = useData(() => ask<readonly Reassignment[]>('/console/api/reassignments'), [], 2000);
  return (
    <>
      <h2>Reassignments</h2>
      <Problem text={problem} />
      <Card>
        <Table
          heads={['Partition', 'Adding', 'Removing', 'Progress']}
          rows={value?.map(({ topic, partition, adding, removing, copied }) => [
            `${topic}-${partition}`,
            adding.join(', '),
            removing.join(', '),
            copied.map(({ broker, share }) => (
              <label key={broker}>
                node {broker}: {Math.floor(share * 100)} %
                <progress value={share} />
              </label>
            )),
          ])}
          empty="No reassignments are in progress. Start one with millrace balance or kafka-reassign-partitions.sh."
        />
      </Card>
    </>
  );
}
