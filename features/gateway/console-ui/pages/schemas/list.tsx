import { callApi } from '../../api.ts';
import { WriteControls } from '../../caller.tsx';
import { useData } from '../../data.ts';
import { Card, NameLink, Problem } from '../../parts.tsx';
import { type Column, List } from '../../table.tsx';
import { Register } from './register.tsx';
import type { Schema } from './schema.ts';

const columns: readonly Column<Schema>[] = [
  {
    head: 'Subject',
    cell: ({ subject }) => <NameLink page="schemas" name={subject} />,
    by: ({ subject }) => subject,
  },
  { head: 'Latest version', cell: ({ version }) => version, by: ({ version }) => version },
  { head: 'Id', cell: ({ id }) => id, by: ({ id }) => id },
  { head: 'Type', cell: ({ schemaType = 'AVRO' }) => schemaType, by: ({ schemaType = 'AVRO' }) => schemaType },
];

export function SchemasPage() {
  const { value, problem, reload } = useData(
    () => callApi<readonly Schema[]>('/schemas?latestOnly=true&subjectPrefix=:*:'),
    [],
  );
  return (
    <>
      <h2>Schemas</h2>
      <Problem text={problem} />
      <Card>
        <List columns={columns} rows={value} textOf={({ subject }) => subject} empty="No schemas yet." />
      </Card>
      <WriteControls needs="Write">
        <Register registered={reload} />
      </WriteControls>
    </>
  );
}
