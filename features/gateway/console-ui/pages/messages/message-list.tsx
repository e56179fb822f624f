import { useState } from 'preact/hooks';
import { path } from '../../addresses.ts';
import { WriteControls } from '../../caller.tsx';
import { Code, Highlighted } from '../../code.tsx';
import { Tag, Time } from '../../parts.tsx';
import { binaryNote, headerText, isStructured, type Message, textOf } from './message.ts';

interface MessageListProps {
  readonly messages: readonly Message[];
  readonly empty: string;
  readonly writeAgain: (message: Message) => unknown;
}

export function MessageList({ messages, empty, writeAgain }: MessageListProps) {
  if (messages.length === 0) return <p class="soft">{empty}</p>;
  return (
    <div class="scroll">
      <table class="stacks">
        <thead>
          <tr>
            <th class="number">Partition</th>
            <th class="number">Offset</th>
            <th>Time</th>
            <th>Key</th>
            <th>Value</th>
          </tr>
        </thead>
        <tbody>
          {messages.map((message) => (
            <tr
              key={`${message.partition} ${message.offset}`}
              class={message.transaction === 'aborted' ? 'message aborted' : 'message'}
            >
              <td class="number" data-head="Partition">
                {message.partition}
              </td>
              <td class="number" data-head="Offset">
                <TransactionTag message={message} /> {message.offset}
              </td>
              <td data-head="Time">
                <Time ms={message.timestamp} />
              </td>
              <td data-head="Key">
                <Inline value={message.key} type={message.keyType} />
              </td>
              <td data-head="Value">
                <Value message={message} writeAgain={writeAgain} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

const maxInline = 200;

function truncate(text: string): string {
  return text.length > maxInline ? `${text.slice(0, maxInline)}…` : text;
}

interface PayloadProps {
  readonly value: unknown;
  readonly type: string;
}

export function Inline({ value, type }: PayloadProps) {
  const text = truncate(textOf(value, type));
  return <code>{isStructured(value) ? <Highlighted text={text} /> : text}</code>;
}

export function Payload({ value, type }: PayloadProps) {
  const text = textOf(value, type, 2);
  return isStructured(value) ? <Code text={text} /> : <pre>{text}</pre>;
}

const transactionTags = {
  aborted: ['bad', 'aborted', 'Its transaction was aborted, so read_committed consumers skip it.'],
  pending: ['warn', 'pending', 'Its transaction or an earlier one is open, so read_committed consumers wait for it.'],
  unknown: ['plain', 'transactional', 'The outcome of its transaction could not be read in time.'],
} as const;

export function TransactionTag({ message: { transaction } }: { readonly message: Message }) {
  if (transaction === undefined || transaction === 'committed') return null;
  const [kind, text, title] = transactionTags[transaction];
  return (
    <Tag kind={kind} title={title}>
      {text}
    </Tag>
  );
}

/** An expandable row. Its content may be large, so it is rendered only when expanded. */
function Value({
  message,
  writeAgain,
}: {
  readonly message: Message;
  readonly writeAgain: MessageListProps['writeAgain'];
}) {
  const [isOpen, setOpen] = useState(false);
  const { value, valueType, key, keyType } = message;
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        <Inline value={value} type={valueType} />
      </summary>
      {isOpen && (
        <div class="opened">
          {textOf(key, keyType).length > maxInline && (
            <>
              <h4>Key</h4>
              <Payload value={key} type={keyType} />
            </>
          )}
          <h4>Value, {typeText(valueType, message.valueSchemaId)}</h4>
          <Payload value={value} type={valueType} />
          <Headers message={message} />
          <div class="row">
            <WriteControls needs="Write">
              <button type="button" onClick={() => writeAgain(message)}>
                Produce again
              </button>
            </WriteControls>
            {keyType === 'text' && <a href={`#${path`/follow/${String(key)}`}`}>Follow this key</a>}
          </div>
        </div>
      )}
    </details>
  );
}

function typeText(type: string, schemaId: number | undefined): string {
  const name = type === 'null' ? 'empty: a tombstone' : type;
  return schemaId === undefined ? name : `${name} with schema ${schemaId}`;
}

export function Headers({ message: { headers } }: { readonly message: Message }) {
  if (headers.length === 0) return null;
  return (
    <>
      <h4>Headers</h4>
      {headers.map(({ name, value }, index) => (
        <pre key={index}>
          <span class="token-key">{name}</span>: {headerText(value)}{' '}
          {binaryNote(value) !== null && <Tag kind="plain">{binaryNote(value)}</Tag>}
        </pre>
      ))}
    </>
  );
}
