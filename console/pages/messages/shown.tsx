import { useState } from 'preact/hooks';
import { path } from '../../addresses.ts';
import { Changes } from '../../caller.tsx';
import { Time } from '../../parts.tsx';
import { headerText, type Message, textOf } from './message.ts';

interface ShownProps {
  readonly messages: readonly Message[];
  readonly empty: string;
  readonly writeAgain: (message: Message) => unknown;
}

export function Shown({ messages, empty, writeAgain }: ShownProps) {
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
            <tr key={`${message.partition} ${message.offset}`} class="message">
              <td class="number" data-head="Partition">
                {message.partition}
              </td>
              <td class="number" data-head="Offset">
                {message.offset}
              </td>
              <td data-head="Time">
                <Time ms={message.timestamp} />
              </td>
              <td data-head="Key">
                <code>{shortened(textOf(message.key, message.keyType))}</code>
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

function shortened(text: string): string {
  return text.length > maxInline ? `${text.slice(0, maxInline)}…` : text;
}

/** A line that opens. What is in it may be long, so it is made only then. */
function Value({ message, writeAgain }: { readonly message: Message; readonly writeAgain: ShownProps['writeAgain'] }) {
  const [isOpen, setOpen] = useState(false);
  const { value, valueType, key, keyType } = message;
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        <code>{shortened(textOf(value, valueType))}</code>
      </summary>
      {isOpen && (
        <div class="opened">
          {textOf(key, keyType).length > maxInline && (
            <>
              <h4>Key</h4>
              <pre>{textOf(key, keyType, 2)}</pre>
            </>
          )}
          <h4>Value, {typeText(valueType, message.valueSchemaId)}</h4>
          <pre>{textOf(value, valueType, 2)}</pre>
          <Headers message={message} />
          <div class="row">
            <Changes>
              <button type="button" onClick={() => writeAgain(message)}>
                Produce again
              </button>
            </Changes>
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
      <pre>{headers.map(({ name, value }) => `${name}: ${headerText(value)}`).join('\n')}</pre>
    </>
  );
}
