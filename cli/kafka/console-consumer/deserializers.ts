/** The deserializers of Apache Kafka's clients, each with what the console consumer prints for a value. */
import { CommandError } from '#features/common/command-error.ts';
import { doubleText, floatText } from '../../kit/double-text.ts';

/** Returns text or the raw bytes. Throws DeserializeError. */
export type Deserializer = (bytes: Uint8Array) => string | Uint8Array;

export class DeserializeError extends Error {
  override readonly name = 'DeserializeError';
}

const classPrefix = 'org.apache.kafka.common.serialization.';

function fixedSize(name: string, sizeBytes: number, read: (view: DataView) => string): Deserializer {
  return (bytes) => {
    if (bytes.length !== sizeBytes) {
      throw new DeserializeError(`Size of data received by ${name} is not ${sizeBytes}`);
    }
    return read(new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  };
}

const text = new TextDecoder('utf-8', { ignoreBOM: true });

const deserializers: Readonly<Record<string, Deserializer>> = {
  StringDeserializer: (bytes) => text.decode(bytes),
  ByteArrayDeserializer: (bytes) => bytes,
  BytesDeserializer: (bytes) => Array.from(bytes, escapeByte).join(''),
  ByteBufferDeserializer: ({ length }) => `java.nio.HeapByteBuffer[pos=0 lim=${length} cap=${length}]`,
  ShortDeserializer: fixedSize('ShortDeserializer', 2, (view) => String(view.getInt16(0))),
  IntegerDeserializer: fixedSize('IntegerDeserializer', 4, (view) => String(view.getInt32(0))),
  LongDeserializer: fixedSize('LongDeserializer', 8, (view) => String(view.getBigInt64(0))),
  FloatDeserializer: fixedSize('Deserializer', 4, (view) => floatText(view.getFloat32(0))),
  DoubleDeserializer: fixedSize('Deserializer', 8, (view) => doubleText(view.getFloat64(0))),
  BooleanDeserializer: fixedSize('BooleanDeserializer', 1, (view) => booleanText(view.getUint8(0))),
  UUIDDeserializer: (bytes) => uuid(text.decode(bytes)),
  VoidDeserializer: () => {
    throw new DeserializeError('Data should be null for a VoidDeserializer.');
  },
};

/** Looks up a deserializer by Java class name. Throws CommandError. */
export function deserializerOf(className: string): Deserializer {
  const name = className.startsWith(classPrefix) ? className.slice(classPrefix.length) : '';
  const found = Object.hasOwn(deserializers, name) ? deserializers[name] : undefined;
  if (found !== undefined) return found;
  const known = Object.keys(deserializers).join(', ');
  throw new CommandError(
    `Unable to instantiate a deserializer from ${className}: the supported classes in ${classPrefix} are ${known}`,
  );
}

function escapeByte(byte: number): string {
  const isPlain = byte >= 0x20 && byte <= 0x7e && byte !== 0x5c;
  return isPlain ? String.fromCharCode(byte) : `\\x${byte.toString(16).toUpperCase().padStart(2, '0')}`;
}

function booleanText(byte: number): string {
  if (byte > 1) throw new DeserializeError(`Unexpected byte received by BooleanDeserializer: ${byte}`);
  return String(byte === 1);
}

function uuid(given: string): string {
  if (/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(given)) return given.toLowerCase();
  throw new DeserializeError('Error parsing data into UUID');
}
