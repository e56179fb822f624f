import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { path } from '../../addresses.ts';
import { callApi, restRoot } from '../../api.ts';
import { useAction } from '../../data.ts';
import { fieldOf, onSubmit, textIn } from '../../forms.ts';
import { readJson, writeJson } from '../../json-text.ts';
import { Card, Problem, SuccessMessage } from '../../parts.tsx';
import { Rejection } from '../../rejection.ts';
import { base64Of, type Header, headerText, type Message, textOf } from './message.ts';

/** Labels for key and value formats, keyed by the server's format name. */
const formats = {
  STRING: 'text',
  JSON: 'JSON',
  NONE: 'nothing',
  AVRO: 'Avro',
  JSONSCHEMA: 'JSON with a schema',
  PROTOBUF: 'Protobuf',
  BINARY: 'bytes in hex',
} as const;
type Format = keyof typeof formats;

const parts = ['key', 'value'] as const;
type Part = (typeof parts)[number];

interface ProduceResult {
  /** 200 if the record was written. */
  readonly error_code: number;
  readonly message?: string;
  readonly partition_id: number;
  readonly offset: number;
}

interface NewMessageProps {
  readonly topic: string;
  /** The record that prefills the form. */
  readonly draft: Message | undefined;
  readonly written: () => unknown;
}

export function NewMessage({ topic, draft, written }: NewMessageProps) {
  const [problem, run, isBusy] = useAction();
  const [done, setDone] = useState('');
  const [headers, setHeaders] = useState<readonly Header[]>(draft?.headers ?? []);
  const place = useRef<HTMLFormElement>(null);
  /** Browsers normalize line endings in fields, so edits are detected against the fields' initial values. */
  const unedited = useRef<Partial<Record<Part, string>>>({});
  useLayoutEffect(() => {
    if (draft === undefined) return;
    unedited.current = { key: contentOf(place.current!, 'key'), value: contentOf(place.current!, 'value') };
    place.current!.scrollIntoView({ block: 'center' });
  }, []);
  const submit = onSubmit((form) =>
    run(async () => {
      setDone('');
      const partition = fieldOf(form, 'partition');
      const edited = parts.filter((part) => contentOf(form, part) !== unedited.current[part]);
      const dataOf = (part: Part): object =>
        edited.includes(part) ? partOf(form, part, draft) : originalOf(draft!, part);
      // An edited key or value carries its own schema ID, so the old header would mislead consumers.
      const outdated = edited.map((part) => `__${part}_schema_id`);
      const response = await callApi<ProduceResult>((await restRoot()) + path`/topics/${topic}/records`, 'POST', {
        ...dataOf('key'),
        ...dataOf('value'),
        headers: headers.filter((each) => !(outdated.includes(each.name) && draft?.headers.includes(each))),
        ...(partition !== '' && { partition_id: Number(partition) }),
      });
      if (response.error_code !== 200) throw new Rejection(response.error_code, response.message ?? '');
      setDone(`Produced to partition ${response.partition_id} at offset ${response.offset}.`);
      written();
    }),
  );
  return (
    <Card title="Produce a record">
      <Problem text={problem} />
      <form ref={place} onSubmit={submit}>
        <div class="row">
          <FormatField
            name="key"
            label="Key format"
            first={draft ? formatOf(draft.keyType, draft.keySchemaId) : 'STRING'}
          />
          <label class="wide">
            Key
            <input name="key" defaultValue={draft && inputText(draft.key, draft.keyType, draft.keySchemaId)} />
          </label>
          <label>
            Partition
            <input
              name="partition"
              type="number"
              min="0"
              placeholder="by key"
              defaultValue={draft?.partition.toString() ?? ''}
            />
          </label>
        </div>
        <div class="row">
          <FormatField
            name="value"
            label="Value format"
            first={draft ? formatOf(draft.valueType, draft.valueSchemaId) : 'STRING'}
          />
          <label class="wide">
            Value
            <textarea
              name="value"
              defaultValue={draft && inputText(draft.value, draft.valueType, draft.valueSchemaId)}
            />
          </label>
        </div>
        <HeaderFields headers={headers} setHeaders={setHeaders} />
        <div class="row">
          <button type="submit" class="main" disabled={isBusy}>
            Produce
          </button>
          <button type="button" onClick={() => setHeaders([...headers, { name: '', value: '' }])}>
            Add a header
          </button>
          <SuccessMessage text={done} />
        </div>
      </form>
    </Card>
  );
}

function FormatField({
  name,
  label,
  first,
}: {
  readonly name: string;
  readonly label: string;
  readonly first: Format;
}) {
  return (
    <label>
      {label}
      <select name={`${name} format`}>
        {Object.entries(formats).map(([format, text]) => (
          <option key={format} value={format} selected={format === first}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

interface HeaderFieldsProps {
  readonly headers: readonly Header[];
  readonly setHeaders: (headers: readonly Header[]) => void;
}

/** Unedited headers keep their bytes, even if they are binary. */
function HeaderFields({ headers, setHeaders }: HeaderFieldsProps) {
  const change = (index: number, changed: Partial<Header>): void =>
    setHeaders(headers.map((header, at) => (at === index ? { ...header, ...changed } : header)));
  const encoded = (text: string): string => base64Of(new TextEncoder().encode(text));
  return (
    <>
      {headers.map(({ name, value }, index) => (
        <div key={index} class="row">
          <label class="wide">
            Header
            <input value={name} onInput={({ currentTarget }) => change(index, { name: currentTarget.value })} />
          </label>
          <label class="wide">
            Its value
            <input
              value={value === null ? '' : headerText(value)}
              onInput={({ currentTarget }) => change(index, { value: encoded(currentTarget.value) })}
            />
          </label>
          <button type="button" onClick={() => setHeaders(headers.filter((_, at) => at !== index))}>
            Remove
          </button>
        </div>
      ))}
    </>
  );
}

function contentOf(form: HTMLFormElement, part: Part): string {
  return `${fieldOf(form, `${part} format`)} ${textIn(form, part)}`;
}

/** Re-encoding could produce different bytes, and thus a different key in a compacted topic. */
function originalOf({ original }: Message, part: Part): object {
  const { bytes } = original![part];
  return bytes === null ? {} : { [part]: { type: 'BINARY', data: bytes } };
}

/** The key or value in the REST proxy's format. An omitted part is null; a null value is a tombstone. */
function partOf(form: HTMLFormElement, name: Part, draft: Message | undefined): object {
  const schemaId = draft?.[`${name}SchemaId`];
  const format = fieldOf(form, `${name} format`) as Format;
  const text = textIn(form, name);
  if (format === 'NONE' || (name === 'key' && text === '')) return {};
  if (format === 'STRING') return { [name]: { type: format, data: text } };
  if (format === 'BINARY') return { [name]: { type: format, data: base64OfHex(text) } };
  const isWithSchema = format !== 'JSON' && schemaId !== undefined;
  const schema = { schema_id: schemaId, message_indexes: draft?.original?.[name].messageIndexes };
  return { [name]: { type: format, ...(isWithSchema && schema), data: readJson(text) } };
}

function base64OfHex(text: string): string {
  const hex = text.replaceAll(/\s/g, '');
  if (!/^([0-9a-f]{2})*$/i.test(hex)) throw new Error('Bytes are written in hex, for example 0a 1b ff.');
  return base64Of(Uint8Array.from(hex.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16)));
}

const plainFormats: Readonly<Record<string, Format>> = { json: 'JSON', null: 'NONE', hex: 'BINARY' };

function formatOf(type: string, schemaId: number | undefined): Format {
  if (schemaId !== undefined) return type === 'json' ? 'JSONSCHEMA' : (type.toUpperCase() as Format);
  return plainFormats[type] ?? 'STRING';
}

/** The initial text of a draft's field. Values with a schema are shown as JSON, even if they are strings. */
function inputText(value: unknown, type: string, schemaId: number | undefined): string {
  if (type === 'null') return '';
  return schemaId === undefined ? textOf(value, type, 2) : writeJson(value, 2);
}
