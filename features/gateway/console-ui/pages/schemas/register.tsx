import { subjectPath } from '../../addresses.ts';
import { callApi } from '../../api.ts';
import { useAction } from '../../data.ts';
import { fieldOf, onSubmit } from '../../forms.ts';
import { Card, Problem } from '../../parts.tsx';
import { formatSchema, type Schema } from './schema.ts';

interface RegisterProps {
  readonly subject?: string;
  readonly schema?: Schema | undefined;
  readonly registered: () => void;
}

export function Register({ subject, schema, registered }: RegisterProps) {
  const [problem, run, isBusy] = useAction();
  const submit = onSubmit((form) =>
    run(async () => {
      const body = { schema: fieldOf(form, 'schema'), schemaType: fieldOf(form, 'type') };
      await callApi(`${subjectPath(subject ?? fieldOf(form, 'subject'))}/versions`, 'POST', body);
      if (subject === undefined) form.reset();
      registered();
    }),
  );
  return (
    <Card title={subject === undefined ? 'New schema' : 'New version'}>
      <Problem text={problem} />
      <form onSubmit={submit}>
        <div class="row">
          {subject === undefined && (
            <label class="wide">
              Subject, such as orders-value
              <input name="subject" required />
            </label>
          )}
          <label>
            Type
            <select name="type">
              {['AVRO', 'JSON', 'PROTOBUF'].map((type) => (
                <option key={type} selected={type === (schema?.schemaType ?? 'AVRO')}>
                  {type}
                </option>
              ))}
            </select>
          </label>
        </div>
        <label>
          Schema
          <textarea name="schema" required defaultValue={schema === undefined ? '' : formatSchema(schema)} />
        </label>
        <p>
          <button type="submit" class="main" disabled={isBusy}>
            Register
          </button>
        </p>
      </form>
    </Card>
  );
}
