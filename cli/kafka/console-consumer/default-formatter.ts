/** Formats records like Apache Kafka's DefaultMessageFormatter, and accepts the same properties. */
import type { ConsumerRecord } from '#client/read-records.ts';
import { isTrue } from '#engine/metadata/config/types.ts';
import type { PropertyValues } from '../../kit/property-values.ts';
import { type Deserializer, deserializerOf } from './deserializers.ts';

/** Appends the formatted record to `output`. Throws DeserializeError. */
export type Formatter = (record: ConsumerRecord, output: Uint8Array[]) => void;

/** Only share group records have a delivery count. */
type Column = (record: ConsumerRecord & { readonly deliveryCount?: number }, output: Uint8Array[]) => void;

const encoder = new TextEncoder();
const colon = encoder.encode(':');
const noHeaders = encoder.encode('NO_HEADERS');
/** Apache Kafka's console consumers pass records to the formatter without the leader epoch. */
const noEpoch = encoder.encode('Epoch:NOT_PRESENT');

/** Throws CommandError. */
export function defaultFormatter(properties: PropertyValues): Formatter {
  const separator = (key: string, otherwise: string) => encoder.encode(properties.get(key) ?? otherwise);
  const betweenColumns = separator('key.separator', '\t');
  const columns = columnsOf(properties);
  const ends = columns.map((_, index) =>
    index === columns.length - 1 ? separator('line.separator', '\n') : betweenColumns,
  );
  return (record, output) => {
    for (let index = 0; index < columns.length; index++) {
      columns[index]!(record, output);
      output.push(ends[index]!);
    }
  };
}

function columnsOf(properties: PropertyValues): Column[] {
  const nullText = encoder.encode(properties.get('null.literal') ?? 'null');
  const part = (key: string): ((bytes: Uint8Array | null) => Uint8Array) => {
    const className = properties.get(key);
    const deserialize: Deserializer = className === undefined ? (bytes) => bytes : deserializerOf(className);
    return (bytes) => {
      if (bytes === null) return nullText;
      const read = deserialize(bytes);
      return typeof read === 'string' ? encoder.encode(read) : read;
    };
  };
  const [key, value, header] = ['key.deserializer', 'value.deserializer', 'headers.deserializer'].map(part);
  const betweenHeaders = encoder.encode(properties.get('headers.separator') ?? ',');
  const headers: Column = (record, output) => {
    if (record.headers.length === 0) output.push(noHeaders);
    for (const [index, each] of record.headers.entries()) {
      if (index > 0) output.push(betweenHeaders);
      output.push(encoder.encode(each.key), colon, header!(each.value));
    }
  };
  const all: readonly (readonly [string, Column])[] = [
    [
      'print.timestamp',
      ({ timestampType, timestampMs }, output) => output.push(encoder.encode(`${timestampType}:${timestampMs}`)),
    ],
    ['print.partition', ({ partition }, output) => output.push(encoder.encode(`Partition:${partition}`))],
    ['print.offset', ({ offset }, output) => output.push(encoder.encode(`Offset:${offset}`))],
    [
      'print.delivery',
      ({ deliveryCount }, output) => output.push(encoder.encode(`Delivery:${deliveryCount ?? 'NOT_PRESENT'}`)),
    ],
    ['print.epoch', (_, output) => output.push(noEpoch)],
    ['print.headers', headers],
    ['print.key', (record, output) => output.push(key!(record.key))],
    ['print.value', (record, output) => output.push(value!(record.value))],
  ];
  return all.flatMap(([name, column]) => (isPrinted(properties, name) ? [column] : []));
}

function isPrinted(properties: PropertyValues, name: string): boolean {
  return isTrue(properties.get(name) ?? String(name === 'print.value'));
}
